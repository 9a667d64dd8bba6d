// Everything that the first view does not need: the evidence for each caption, lessons, the inspector, the dock's panels, the
// dialogs, and files. controls/dialogs.js loads it.

import { wireAssertions } from './controls/assertions.js';
import { Course } from './controls/course.js';
import { wireEmbedding } from './controls/embedding.js';
import { Exercise } from './controls/exercise.js';
import { wireFiles } from './controls/files.js';
import { createGallery } from './controls/gallery.js';
import { Handles } from './controls/handles.js';
import { Homework } from './controls/homework.js';
import { LessonLine } from './controls/lesson-line.js';
import { LessonSteps } from './controls/lesson-steps.js';
import { wireLoad } from './controls/load.js';
import { Marking } from './controls/marking.js';
import { wireScriptActions } from './controls/script-actions.js';
import { createShareSheet } from './controls/share.js';
import { byId } from './dom.js';
import { ArticleView } from './view/article.js';
import { Branches } from './view/branches.js';
import { Clients } from './view/clients.js';
import { Compare } from './view/compare.js';
import { showDeviations } from './view/deviations.js';
import { Events } from './view/events.js';
import { Exhibit } from './view/exhibit.js';
import { Explanation } from './view/explanation.js';
import { Futures } from './view/futures.js';
import { About, fillGlossary } from './view/glossary.js';
import { fillHelpText } from './view/help-text.js';
import { wireHints } from './view/hints.js';
import { Inspector } from './view/inspector.js';
import { fillLegend } from './view/legend.js';
import { Logs } from './view/logs.js';
import { Numbers } from './view/numbers.js';
import { PaperLayer } from './view/paper.js';
import { ReportPanel } from './view/report.js';
import { SequenceDiagram } from './view/sequence.js';
import { Wait } from './view/wait.js';

/** @import { Address } from './controls/address.js' */
/** @import { CaptionSteps } from './controls/captions.js' */
/** @import { Session } from './session.js' */
/** @import { Store } from './state.js' */
/** @import { Part } from './types.d.ts' */

/**
 * @param {Store} store
 * @param {Session} session
 * @param {Address} address
 * @param {import('./controls/history.js').BrowserHistory} history
 * @param {CaptionSteps} captions
 * @param {import('./view/scene.js').Scene} scene
 */
export function createDetails(store, session, address, history, captions, scene) {
  // The published page has held back the styles of these parts.
  document.querySelector('link[media]')?.removeAttribute('media');
  fillLegend();
  fillHelpText();
  fillGlossary();
  wireHints();
  byId('deviations').addEventListener('click', () => showDeviations(null));
  const { source } = store.state;
  const explanation = new Explanation(store, session, captions);
  const course = source.isPublic ? new Course(store, history) : null;
  const [exercise, homework] = [new Exercise(store, session), new Homework(store, session)];
  const marking = new Marking(store, session);
  const steps = new LessonSteps(store, session, homework);
  captions.lesson = steps;
  /** These follow the headline, so they are drawn in every frame. */
  const story = [
    exercise,
    homework,
    new Exhibit(explanation, session),
    explanation,
    steps,
    new LessonLine(session, address, history, course, steps),
    new ArticleView(steps, exercise, marking),
    new Wait(),
    new Handles(store, session, scene),
    new PaperLayer(scene),
  ];
  /** @type {Part[]} */
  const parts = [
    new Inspector(store),
    new Logs(store, session),
    new Numbers(),
    new Events(session),
    new About(),
    ...(course ? [course] : []),
  ];
  // All others need a run that can go back in time.
  if (source.kind === 'processes') return { story, parts, dialogs: null };
  parts.push(
    new Futures(store, session),
    new SequenceDiagram(session),
    new Clients(session),
    new Compare(store, session),
    new ReportPanel(store, session),
    new Branches(session, history),
  );
  wireLoad(session);
  wireEmbedding(store, address);
  wireScriptActions(store, session);
  const dialogs = {
    course,
    gallery: createGallery(store, session, history, course),
    share: createShareSheet(store, session, address, captions),
    files: wireFiles(
      store,
      session,
      captions,
      homework,
      marking,
      source.isSharded ? wireAssertions(session) : null,
    ),
  };
  return { story, parts, dialogs };
}
