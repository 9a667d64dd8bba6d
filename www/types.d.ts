// The types that the page's modules share. The types of the engine are generated from Rust (engine/view.d.ts). The types of the worker's calls
// are derived from its methods.

import type { EngineHost, QUERIES } from './engine/host.js';
import type {
  Article,
  Bookmark,
  Branch,
  Cause,
  Command,
  Commentary,
  Comparison,
  CourseUnit,
  Engine,
  Interruption,
  MarkedEvent,
  Milestone,
  PendingRequest,
  Position,
  ReaderState,
  ReplayOutcome,
  SceneDetails,
  SeekTarget,
  StepCaption,
  StudentCopy,
  Verdict,
  Versions,
  View,
  Caption as ViewCaption,
} from './engine/view.d.ts';

export type * from './engine/view.d.ts';

/** What the page shows of the default run before the engine has loaded. */
export interface FirstView extends Pick<State, 'units' | 'allCommands'> {
  report: Report;
}

/** The exports of the bindings of the engine's WebAssembly module. */
export interface EngineModule {
  /** Starts the module, and returns what it exports. */
  default(options?: { module_or_path: ArrayBuffer | WebAssembly.Module }): Promise<{
    memory: WebAssembly.Memory;
    __wbindgen_externrefs: WebAssembly.Table;
    __externref_table_alloc(): number;
    __externref_table_dealloc(reference: number): void;
  }>;
  lastPanic(): string;
  /** The address of a list with a 64-bit hash of each 4096 bytes of memory. */
  pageHashes(): number;
  Engine: new () => Engine & {
    /** Frees the engine's memory. */
    free(): void;
  };
}

/** A position in any source. Only a film can end. */
export type PlaybackPosition = Omit<Position, 'stop'> & { stop: Position['stop'] | 'filmEnd' };

/** The calls that show a run at any of its moments. Every source has them: see engine/source.js. */
export type Playback = Pick<
  Engine,
  | (typeof QUERIES.playback)[number]
  | 'branches'
  | 'eventsSince'
  | 'head'
  | 'interruptions'
  | 'marks'
  | 'planSeek'
  | 'restart'
  | 'start'
  | 'versions'
  | 'view'
> & {
  advance(...args: Parameters<Engine['advance']>): PlaybackPosition;
  position(): PlaybackPosition;
};
/** The calls that change a run or replay it. They need its code, which a film lacks. */
export type Simulator = Pick<
  Engine,
  | (typeof QUERIES.simulator)[number]
  | 'beforeLastCommand'
  | 'branchWithoutRest'
  | 'continueWithSeed'
  | 'experiments'
  | 'exportRecording'
  | 'joinLastCommand'
  | 'openRecording'
  | 'recording'
  | 'removeBranch'
  | 'renameBranch'
  | 'replayPlan'
  | 'runScript'
  | 'save'
  | 'startReplay'
  | 'startScript'
  | 'submit'
>;

/** A caption of the view, or a step that the narrator has told. The store adds when the page has seen it. */
export type Caption = ViewCaption & Partial<StepCaption & { seenNs: number }>;
/** What ends playback: the user, the end of a phase, or the answer to a command. */
export type PlaybackEnd = 'pause' | 'phaseEnd' | 'answer';

/** The calls that the page can make to the worker. */
export type Calls = Omit<EngineHost, 'answer' | 'cancelSeek' | 'fillGaps' | 'guard'> &
  Pick<Engine, (typeof QUERIES)[keyof typeof QUERIES][number]>;
/** The answer to a call. */
export type Answer<Name extends keyof Calls> = Awaited<ReturnType<Calls[Name]>>;
/** Makes a call. Rejects with an `Error` whose message the page shows. */
export type Call = <Name extends keyof Calls>(
  name: Name,
  ...args: Parameters<Calls[Name]>
) => Promise<Answer<Name>>;

/** Messages from the page to the worker. */
export type ToWorker =
  | { type: 'call'; id: number; name: keyof Calls; args: unknown[] }
  /** Stop the seek that is under way. */
  | { type: 'cancel' };
/** Messages from the worker to the page. */
export type FromWorker =
  | { type: 'answer'; id: number; value?: unknown; error?: string }
  /** The time that the current seek has reached. A long seek first reports the keyframe from which it begins. */
  | { type: 'seeking'; timeNs: number; report?: Report }
  | ({ type: 'panic' } & Panic);

/** A replay of a run with another seed. */
export type Replay = ReplayOutcome & {
  /** The seed, or its offset from the run's own seed if only the rest of the run was replayed. */
  seed: string;
};

/** The outcome of a scenario, which tests/native/outcomes.rs computes for the gallery. */
export interface ScenarioOutcome {
  endMs: number;
  /** The number of keys. */
  keys: number;
  /** Whether it ends with a violated property. */
  found: boolean;
  /** When each phase ended. */
  phases: number[];
  /** The moments that matter, each with a label. */
  marks: [ms: number, label: string][];
  /** Start, end, first key, last key, shard, and the leader's node for these keys (0 during a write outage). */
  pieces: number[][];
  figures: { before: number; after: number; unit: string; curve: number[] } | null;
  /** The shards that sleep at its end. */
  sleepingRanges: View['sleepingRanges'];
}

/** Some lines of a Rust function. */
export interface Excerpt {
  file: string;
  /** The name of the function. */
  name: string;
  code: string;
  /** The numbers of the lines that a lesson's switch takes out, from 0. */
  ruleLines?: number[];
}

/** The answer of the worker to each call that may have changed the run. */
export interface Report {
  /** The id of the run. All branches of a run have the same id. */
  runId: number;
  /** `null` if it has not changed. */
  view: View | null;
  /** The first report about a lesson's run has this. */
  article?: Article | null;
  /** These two come with each view of the simulated sharded cluster. */
  sceneDetails: SceneDetails | null;
  commentary: Commentary | null;
  /** The clients' requests, from real processes. */
  requests?: PendingRequest[];
  events: MarkedEvent[];
  /** The interruptions of the whole branch; `null` if the view has not changed. */
  interruptions: Interruption[] | null;
  /** All marks of a branch that the page has not seen yet. */
  marks: MarkedEvent[] | null;
  /** Of a run that has just been opened: its reader can go through those after this moment, as its author could. */
  captionsAtHead?: Caption[];
  /** `null` while the run plays. */
  branches: Branch[] | null;
  playing: boolean;
  /** Until when the headline stays, if the worker has looked ahead. */
  nextSentenceNs?: number | null;
  /** Whether a script is running. */
  isRunningScript: boolean;
  /** The number of commands so far, including those from scripts. */
  commandCount: number;
  /** Why the script stopped; '' if it did not. */
  scriptError: string;
  /** Whether the machine is too slow for the chosen speed. */
  isLagging: boolean;
  /** The end of the current branch: later than the view after a step back. */
  headNs: number;
  /** The engine's part of the bookmark of this moment. Real processes have none. */
  bookmark?: Bookmark;
  /** Left out while only time passes. */
  saved?: State['saved'];
  /** Likewise. */
  canUndo?: boolean;
}
/** Where the reader is: see model/saved-run.js. */
export type SavedRun = NonNullable<RunState['saved']> &
  Pick<RunState, 'startOptions' | 'isWaiting'> & { bookmark: Bookmark };
/** Where a run opens. A link that was written by hand names only a time, and some name no moment at all. */
export interface Opening {
  at: SeekTarget | null;
  reader?: Partial<ReaderState>;
}
/** A panic of the engine, with the data to reproduce it. */
export interface Panic {
  text: string;
  seed: string;
  recording: string;
}
/**
 * What the user selected. `node` is the node that the selection is or was on, and the target of faults; 0 for none. A
 * `place` is an empty cell of the placement table, and `id` is its shard. A `link` goes from `node` to the node `id`. A
 * shard comes with one of its keys.
 */
export type Selection = {
  kind:
    | 'none'
    | 'node'
    | 'replica'
    | 'shard'
    | 'message'
    | 'client'
    | 'place'
    | 'link'
    | 'placement';
  id: number;
  node: number;
  key?: number;
};
/** A shard's replica on a node, or its leadership. */
export interface Piece {
  kind: 'replica' | 'crown';
  shard: number;
  node: number;
}
/** A copy of the run that has gone on: its name, and what it has found. */
export type Trial = [string, [string, number, number]];
export interface Mark {
  /** For a violation: what is wrong. */
  problem: string;
  seq: number;
  timeNs: number;
  glyph: string;
  milestone: Milestone | null;
  isFault: boolean;
  text: string;
  rank: number;
  name: string;
  node: number | null;
  shard: number | null;
}

export type Tab =
  | 'log'
  | 'events'
  | 'numbers'
  | 'messages'
  | 'clients'
  | 'futures'
  | 'compare'
  | 'report'
  | 'script';

/** What the page keeps about a run. The store resets all of it when another run is shown. */
export interface RunState {
  view: View | null;
  /** What the scene draws besides the view; `null` for real processes and for other applications. */
  sceneDetails: SceneDetails | null;
  /** What the narrator has told; `null` likewise. */
  commentary: Commentary | null;
  /** Newest last. */
  events: MarkedEvent[];
  playing: boolean;
  /** Whether the page waits for a click at the end of the run, and the user has not paused. */
  isWaiting: boolean;
  /** Whether the cluster keeps serving meanwhile. */
  isServing: boolean;
  /** Whether the latest playback ends by itself. */
  willPause: boolean;
  /** Whether a command or a script of the reader lies before this moment. */
  canUndo: boolean;
  /** Whether the reader has given a command in this run, while its goal was not met. A link has somebody else's. */
  hasCommanded: boolean;
  /** Whether the reader has gone forward in this run, with the main button, Play, or a click on the text. */
  hasReadOn: boolean;
  /** Whether the student has answered or solved each task of the homework. */
  isWorkDone: boolean;
  /** Until when the headline stays; `null` if that is unknown. */
  nextSentenceNs: number | null;
  /** Whether the machine is too slow for the chosen speed. */
  isLagging: boolean;
  /** Whether a script is running. */
  isRunningScript: boolean;
  /** The number of commands so far, including those from scripts. */
  commandCount: number;
  /** The end of the current branch: later than the view after a step back. */
  headNs: number;
  /** The virtual time that is drawn: that of the view, smoothed. */
  drawnNs: number;
  selection: Selection;
  /** The requests that the clients of a sharded cluster wait for. */
  requests: PendingRequest[];
  /** Where the user has left the handle of the cut; `null` before the first drag. */
  cutKey: number | null;
  /** What the user is dragging. */
  dragged: Piece | null;
  /** The run with all its branches as text, and whether it has had no command or script since its start. */
  saved: { text: string; isUnchanged: boolean } | null;
  /** The engine's part of the bookmark of this moment. */
  bookmark: Bookmark | null;
  /** What the run says about its goals, in the reader's turn. */
  verdict: Verdict | null;
  /** While the stage shows a copy of the reader's run: what it shows, and that run. */
  detour: { text: string; left: SavedRun } | null;
  /** The section of the article that the reader was at last. */
  section: number;
  /** The shard whose log is shown; 0 for the last one. */
  logShard: number;
  /** The caption that the user went back to, and the newest one at that time. '' for none: the headline is then the newest. */
  caption: { id: string; newestId: string };
  /** All captions that the user has seen on this branch, by time, including those after this moment. */
  seenCaptions: Caption[];
  /** Events on the timeline, by time. */
  marks: Mark[];
  /** The outages and the inferred interruptions of the whole branch. */
  interruptions: Interruption[];
  branches: Branch[];
  /** The differences between the current branch and the run that it is compared with. */
  difference: Comparison | null;
  /** The event that the user asked about, and what led to it. */
  explained: { seq: number; causes: Cause[] };
  /** When each phase was complete, by phase. */
  phaseEndNs: number[];
  /**
   * What the run was started with, besides its seed; `null` for a run from a recording or a replay. `shards` is 0 if the page chose. `script` is
   * a script as in a link, or `?` and the address of its file; '' for none.
   */
  startOptions: { scenario: string; shards: number; script: string } | null;
}

/** Where the page's run comes from: see source.js. */
export interface PageSource {
  kind: 'engine' | 'application' | 'film' | 'recording' | 'processes';
  /** Whether it runs our own cluster, with keys, shards and placement. A user's application is a single group. */
  isSharded: boolean;
  /** Whether the reader can change the run. */
  takesCommands: boolean;
  /** Whether the run has a virtual clock and a seed. */
  isSimulated: boolean;
  /** Whether others can open the same runs, so that the page has links and the course. */
  isPublic: boolean;
}

/** What the main button says and does. controls/next.js carries it out. */
export type Action = { label: string; about: string } & (
  | {
      type: /** The page is busy, or the run is over. */
        | 'none'
        /** Play or pause. */
        | 'toggle'
        | 'playEffect'
        | 'playToAnswer'
        /** Hurry a playing run on to its next sentence. */
        | 'skip'
        /** Go to the next sentence or section, and stop there. */
        | 'step'
        /** Play the running phase, or the next one. */
        | 'phase'
        | 'undo'
        /** Return to the text of the lesson. */
        | 'resume'
        | 'nextRun'
        | 'handIn'
        /** Nothing comes next. Only a click on the button itself opens the gallery. */
        | 'end';
    }
  /** `isEncore` means that the story is over, and the command only repeats a part of it. */
  | { type: 'command'; command: Command; isEncore?: boolean }
  /** Start a scenario, or with '' the four phases. */
  | { type: 'visit'; scenario: string }
);

/** What the reader is doing. Each activity has a module in activity/, and other code only asks it these questions. */
export interface ReaderActivity {
  kind: 'phases' | 'scenario' | 'lesson' | 'exercise' | 'homework' | 'classroom' | 'film';
  /** Whether it cannot be done without its text, which every display then shows. */
  needsText: boolean;
  /** Whether the reader enters a name, and hands in their work. */
  handsIn: boolean;
  /** Its name in the course and in links: '' for the four phases, and `null` if it has none. */
  nameOf(state: State): string | null;
  next(state: State): Action;
  /** Whether next and previous move between the sections of a text. Otherwise they move between sentences. */
  followsText(state: State): boolean;
  /**
   * What leads to the sentence after the newest one: the rest of a script or a phase, the effect of a command or a
   * fault, the next phase, or the main button's command. '' if the story is over.
   */
  continuation(state: State): 'script' | 'phase' | 'effect' | 'command' | '';
  /** What the reader can do. */
  tools(state: State): {
    commands: string[];
    /** Requests, walls and timers. */
    byHand: boolean;
    /** These three stand beside the requests. */
    ask: boolean;
    splitAtKey: boolean;
    setLogs: boolean;
    /** Run the four phases, and change their load. */
    phases: boolean;
    /** Leave the text and go on by hand, and return to it. */
    takeOver: boolean;
    resume: boolean;
  };
  stage(state: State): {
    /** The parts that the text has not introduced. */
    hidden: string[];
    /** Whether a client will send a request, so that the stage needs keys. */
    expectsRequests: boolean;
    /** Whether the reader builds a layout for a load. */
    isBuilding: boolean;
    /** Whether the page adds figures, suggestions and links to lessons. A text brings its own. */
    hasExtras: boolean;
  };
  /** What Share says about a link besides its run and moment, and whether it offers a link to the start. */
  aboutLink(state: State): { text: string; offersStart: boolean };
  /** Whether the reader has completed it themselves, so that the course ticks it. */
  isComplete(state: State): boolean;
}

export interface State extends RunState {
  source: PageSource;
  /** The store derives it after each change. */
  activity: ReaderActivity;
  /** The layout: see model/display.js. A phone is a page in a narrow window. */
  display: 'page' | 'lecture' | 'frame';
  /** The homework that the reader has last opened as its teacher: from a file of their own, or in the Script tab. */
  ownHomework: { name: string; text: string; title: string; copy: StudentCopy } | null;
  /** The engine's versions; `null` until it is loaded. */
  versions: Versions | null;
  /** The run on screen; 0 before the first. Anything that holds state of a run resets it when this changes. */
  runId: number;
  /** The current speed, in virtual seconds per real second. */
  speed: number;
  /** The speed that the user chose; 0 lets the page choose. */
  chosenSpeed: number;
  /** The length of the timeline: 0 if the page chooses it, -1 for the whole run, otherwise the last `spanNs` nanoseconds. */
  spanNs: number;
  /** The names of the commands that the engine accepts. */
  allCommands: string[];
  /** Those that the activity allows. The store derives them too. */
  commands: string[];
  /** The units of the course; none for real processes and for other applications. */
  units: CourseUnit[];
  /** The text of the run's lesson. */
  article: Article | null;
  /** The index of the reader's answer to the question of each of its sections; -1 if that was skipped. */
  answers: Record<number, number>;
  /** The open tab of the dock; '' if the dock is closed. */
  tab: Tab | '';
  /** Whether "Show everything" is on. */
  isDetailed: boolean;
  /** A sentence for the alert region; '' for none. */
  problem: string;
  /** A link to the earlier version of the page, offered along with this problem. */
  earlierVersion: { problem: string; address: string };
  /** A short confirmation; '' for none. */
  notice: string;
  /** The time that a long seek has reached; 0 if there is none. */
  seekingNs: number;
  /** How much of the engine has been downloaded; `null` once it runs. */
  loadedPercent: number | null;
  panic: Panic | null;
  /** Whether another run was requested that the page does not show yet. */
  isOpening: boolean;
  /** Whether the user prefers reduced motion. */
  reducedMotion: boolean;
  /** Whether the page is set up for screenshots (`?still`): the cluster is drawn only while the run is paused. */
  still: boolean;
}

/** A part of the page. It draws the state, and holds nothing that it cannot redraw from the state. */
export interface Part {
  update(state: State): void;
}
