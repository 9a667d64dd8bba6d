// What passes between the page and the engine. Generated from the Rust types by web/examples/types.rs; do not edit.
// To update it: cargo xtask renew

export declare class Engine {
  constructor();
  /** Replaces the run by a new one. */
  start(options: RunOptions): null;
  /** Replaces the run by a new one that follows a script. */
  startScript(options: RunOptions, script: string): null;
  /** Replaces the run by a saved, a shared or a recorded one, at its beginning. Returns its bookmark, if it has one. */
  openRecording(text: string): Bookmark | null;
  /** Goes back to the beginning of the run and forgets its commands and branches. Runs the script, if there is one. */
  restart(script: string | null): null;
  /** The run with all its branches as text, and whether it has had no command or script since its start. */
  save(): [string, boolean];
  /** Replaces the run by a replay with another seed, at its beginning. */
  startReplay(plan: string, seed: string): null;
  /** Carries out a command. In the past, it opens a new branch. */
  submit(command: Command): null;
  /** Makes the last command a part of the click that gave the one before it. */
  joinLastCommand(): null;
  /** Runs a script, starting at the current moment. */
  runScript(text: string): null;
  /** The line for which `runScript`, or else `restart`, refuses a script; `null` if no line is to blame. */
  lineOfMistake(text: string, fromStart: boolean): number | null;
  /** Advances to a target ahead on this branch. Stops early after `sliceMs` of wall time or at one of the `stops`. */
  advance(target: SeekTarget, stops: StopConditions, sliceMs: number | null): Position;
  /** The current position of the run. */
  position(): Position;
  /** Opens a new branch here, without the commands that the current branch has after this moment. */
  branchWithoutRest(): null;
  /** The end of a branch; `null` stands for the current one. */
  head(branch: number | null): SeekTarget;
  /** Renames a branch. */
  renameBranch(branch: number, name: string): null;
  /** Removes a branch. It must not be the current one, and must have no child branches. */
  removeBranch(branch: number): null;
  /** All branches, oldest first. */
  branches(): Array<Branch>;
  /** Compares the current branch with another run, given its summary. */
  compareWithSummary(summary: string): Comparison;
  /** The run as text, for `compareWithSummary` in another engine. */
  summary(): string;
  /** The causes of a recent event, the most direct one first. */
  causesOf(event: number): Array<Cause>;
  /** The recording as text: up to the current moment, or of the `whole` branch. */
  recording(whole: boolean): string;
  /** The run so far as a script. */
  script(): string;
  /** A script that leads exactly to this moment, as a prelude for `completeScript`. */
  scriptToHere(): string;
  /** Adds what a script needs to give the same run elsewhere: option lines, and the commands before it. */
  completeScript(text: string, prelude: string | null): string;
  /** The commands of the run so far as a plan that can be replayed with other seeds. */
  replayPlan(): string;
  /** Changes the seed at the current moment, and schedules the rest of a plan. */
  continueWithSeed(plan: string, seedOffset: number): null;
  /** An incident report of the run so far, including the findings of replays. */
  incidentReport(findings: ReplayFindings, page: string | null): IncidentReport;
  /** The settings of this run that people can change by hand. */
  settings(): Array<Setting>;
  /** Whether the run has the four phases: scenarios and runs with many shards have none. */
  hasPhases(): boolean;
  /** Replaces the run by the four phases under another load, with the same seed. */
  startWithLoad(load: Load): null;
  /** Replaces the run by the same one with other rules, and with these logs at its start. Each is a line of a script, without the word `given`. */
  startFromLogs(logs: Array<string>, paper_rules: boolean): null;
  /** The terms of each voter's given entries, with its given term or 0, and whether the paper's rules are on. */
  startingLogs(): [Array<[Array<number>, number]>, boolean];
  /** The load of this run. */
  currentLoad(): Load;
  /** The key of each request that was served in the last second. */
  recentKeys(): Array<Key>;
  /** Judges claims about this moment, or without claims the goals of the run, from the trials so far. */
  judge(claims: Array<string>, trials: Array<[string, [string, number, number]]>): Verdict;
  /** Runs the next trial that `judge` needs; `null` if there is none. The caller restores the memory afterwards. */
  runTrial(claims: Array<string>, trials: Array<[string, [string, number, number]]>): [string, [string, number, number]] | null;
  /** Refuses a command that the run's exercise does not allow. */
  checkMove(command: Command): null;
  /** Repeats the reader's moves with the rule that the exercise lacks. */
  withRule(): WithRule;
  /** The logs of a cluster whose futures can be searched. */
  smallClusterLogs(): Array<StoredLog>;
  /** The file of the run's lesson. */
  lessonFile(): string;
  /** A student's variant of the run's homework, given the one in which they have worked. */
  variantOfStudent(name: string, earlier: Variant | null): Variant;
  /** Reads a student's own submission of the run's homework. The caller restores the memory afterwards. */
  readSubmission(json: string): Submission;
  /** Plays the run's lesson; `null` if it has no article. The caller restores the memory afterwards. */
  article(): Article | null;
  /** Replaces the run by another one of its lesson, with this seed. It repeats the attempt, unless that is empty. */
  startLessonRun(run: number, seed: string, attempt: string): null;
  /** How long a node of this shard must wait before it times out, so that no lease of a lost leader refuses it. */
  nsUntilElection(shard: ShardId, node: NodeId): number;
  /** The moment before the last manual command; `null` if there was none. */
  beforeLastCommand(): SeekTarget | null;
  /** Plans a seek to a moment of a branch: the keyframe to restore first, if any, and the text for `resume`. */
  planSeek(branch: number | null, target: SeekTarget): SeekPlan;
  /** Brings the list of branches up to date after a keyframe was restored. */
  resume(tree: string): null;
  /** Registers a keyframe at this moment, and returns its number. The caller copies the memory next. */
  addKeyframe(): number;
  /** Evicts the least useful keyframe and returns its number; `null` if there is only one. */
  evictKeyframe(): number | null;
  /** Compares the current branch with another one. */
  compareWithBranch(branch: number): Comparison;
  /** What the page draws, with the `logs` of all replicas or without. */
  view(logs: boolean): View;
  /** What the scene draws besides the view. */
  sceneDetails(): SceneDetails;
  /** A sentence about a script that waits for too long; otherwise empty. */
  scriptWarning(): string;
  /** The listed events after number `seq`. If there are more than a thousand, the newest thousand. */
  eventsSince(seq: number): Array<MarkedEvent>;
  /** The listed events of the whole current branch, including those after this moment. */
  marks(): Array<MarkedEvent>;
  /** The results of `view` and `commentary`, for the cost of one view. */
  narratedView(logs: boolean, reading: Reading | null): [View, Commentary];
  /** The sentences so far, and what the stage shows of the last one's subject. */
  commentary(): Commentary;
  /** The messages between nodes from one time to another. */
  messageDiagram(fromNs: number, toNs: number): MessageDiagram;
  /** The clients' operations in the last `spanNs` nanoseconds. */
  operations(spanNs: number): Operations;
  /** The outages and the inferred interruptions of the whole current branch, including those after this moment. */
  interruptions(): Array<Interruption>;
  /** The recording so far, plus a command that is about to run and may panic. */
  recordingWith(command: Command): string;
  /** The assertions for a test of the whole branch: those that held in it. */
  testAssertions(): TestAssertions;
  /** The whole branch as a test in Rust. */
  rustTest(assertions: TestAssertions): string;
  /** Replays the rest of a plan from this moment on with another seed, and returns the outcome. An offset of 0 keeps the seed. The caller restores the memory afterwards. */
  outcomeFromHere(plan: string, seedOffset: number): ReplayOutcome;
  /** Starts the search for the moment at which this outcome of the run was decided; `null` if the run does not have that outcome. */
  startDecisionSearch(question: Question): DecisionSearch | null;
  /** The text of a link or a file: the current branch of what `save` has returned, and a bookmark. */
  sharedText(saved: string, bookmark: Bookmark): string;
  /** Exports the last `spanNs` nanoseconds of a recording to another tool's format. This replays the recording, so the page calls it in a worker that has no run. */
  exportRecording(recording: string, format: Export, spanNs: number): string;
  /** Continues the search with the outcomes of the replays that it requested. */
  continueDecisionSearch(state: string, replays: Array<ReplayFrom>): DecisionSearch;
  /** Starts the search for the commands that caused the outcome of a plan; `null` if nothing went wrong. */
  startCauseSearch(plan: string, outcome: MeasuredReplay): CauseSearch | null;
  /** Continues the search with the outcomes of the replays that it requested. */
  continueCauseSearch(state: string, replays: Array<ChangedReplay>): CauseSearch;
  /** Replays a plan with another seed, and measures the impact on its clients. */
  measureWithSeed(plan: string, seed: string): MeasuredReplay;
  /** Replays a plan with another seed, and returns the outcome. */
  outcomeWithSeed(plan: string, seed: string): ReplayOutcome;
  /** Replays a plan with another seed, and returns the summary for `compareWithSummary`. */
  summaryWithSeed(plan: string, seed: string): string;
  /** Applies one experiment to a plan. */
  changePlan(plan: string, change: string): string;
  /** The experiments that apply to a plan. */
  experiments(plan: string): Array<Experiment>;
  /** The changes that might have prevented an outage in a plan's run. */
  countermeasures(plan: string): Array<Countermeasure>;
  /** Summarizes replays from their outcomes alone. */
  summarizeReplays(outcomes: Array<ReplayOutcome>): ReplaySummary;
  /** How many replays recovered later than the first one, or not at all. */
  countSlowerReplays(outcomes: Array<ReplayOutcome>): number;
  /** Compares replays with others of the same seeds, in the same order. */
  compareReplays(before: Array<ReplayOutcome>, after: Array<ReplayOutcome>): ReplayComparison;
  /** Finds what many replays have in common. The first one is the run itself. */
  replayStatistics(outcomes: Array<ReplayOutcome>): ReplayStatistics;
  /** The title of a script or a lesson; '' if it has none. */
  scriptTitle(text: string): string;
  /** The first caption of a script, or the first paragraph of a lesson; '' if it has none. */
  firstCaption(text: string): string;
  /** Whether this build has made a recording, and the digest of the sources of the build that has. */
  originOf(text: string): [boolean, string];
  /** The names of all commands. */
  commands(): Array<string>;
  /** An example of every command, by topic. */
  commandReference(): Array<CommandReference>;
  /** The lessons, the four phases and the exercises, in the order of the course. */
  course(): Array<CourseUnit>;
  /** The other built-in scenarios. */
  scenarios(): Array<Scenario>;
  /** The file below `course/` that a built-in scenario needs; `null` if the engine has it, or needs none. */
  missingFile(scenario: string): string | null;
  /** Gives the engine that file. */
  addFile(path: string, text: string): null;
  /** The name of the scenario of a saved, a shared or a recorded run; '' if it has none. */
  scenarioOf(recording: string): string;
  /** The seeds of the variants of a teacher's homework; none for any other text. */
  variantSeeds(text: string): Array<number>;
  /** The first mistake in one variant of a teacher's homework; '' if it has none. */
  mistakeInVariant(text: string, seed: number): string;
  /** The copy of a teacher's homework whose variants have these mistakes. */
  copyForStudents(text: string, mistakes: Array<string>): StudentCopy;
  /** A script as it is, or a lesson as others get it. */
  textForOthers(text: string): string;
  /** The variant of a name without a list. Its seed is the same for each spelling of that name. */
  variantOfName(name: string): Variant;
  /** Marks a submission against a teacher's file. With a reason, it gives the row of a broken one instead. */
  mark(file: string, source: string, json: string, reason: string): [Array<string>, Array<string>];
  /** These rows as a table with a head, and as a CSV file. */
  markTable(file: string, rows: Array<[Array<string>, Array<string>]>): [Array<[Array<string>, Array<string>]>, string];
  /** The versions of ShardScope and OpenRaft. */
  versions(): Versions;
}

export type ActiveFault = {
  /** What has failed. */
  fault: Fault,
  /** The name of its kind, such as `disk stuck`. */
  name: string,
  /** The node that it affects, if it is a single one. */
  node: NodeId | null,
  /** The shard, if it affects a single replica. */
  shard: ShardId | null,
  /** What it does. */
  effects: Array<Effect>,
  /** The label and the command of a button that ends it, if it can block a phase. */
  remedy: [string, Command] | null, };

export type Activity = {
  /** What it does. */
  kind: ActivityKind,
  /** Its node. */
  node: number,
  /** Its shard. */
  shard: number,
  /** When it began. */
  fromNs: number,
  /** When it ended; `None` while it lasts. */
  toNs: number | null, };

export type ActivityKind = "election" | "split" | "snapshot";

export type Article = {
  /** Its title. */
  title: string,
  /** What it covers of the Raft paper; may be empty. */
  paper: string,
  /** The parts of the stage that it has not introduced. */
  hidden: Array<string>,
  /** For each run, whether its client sends a request. Otherwise the stage needs no keys. */
  hasRequests: Array<boolean>,
  /** The name of each of its runs in links. */
  runs: Array<string>,
  /** The label of the switch between two runs; empty without a second one. */
  switch: string,
  /** The name of the planted bug or the option that takes a rule out; empty if the switch is a choice. */
  rule: string,
  /** What a student's work refers to, if it is a homework. */
  homework: ArticleHomework | null,
  /** Its text. */
  sections: Array<ArticleSection>,
  /** The first thing that has not gone as the file says; empty if all did. */
  mistake: string, };

export type ArticleGoal = {
  /** The words of each goal. */
  items: Array<string>,
  /** The names of the commands that are allowed. */
  tools: Array<string>,
  /** The limit of moves. */
  movesMax: number | null,
  /** What helps; may be empty. */
  hint: string,
  /** The moves of the file's solution; empty without one, and in a homework. */
  solution: Array<string>, };

export type ArticleHomework = {
  /** The identity of each task: a digest of its words and of the run that leads to it. It is the same in the teacher's
 * file and in the students' copy. */
  tasks: Array<string>,
  /** For each task, the digest of the text above it. A teacher may correct that text without changing the task. */
  texts: Array<string>,
  /** The digest of all given logs, by which format 1 of a submission names its variant. */
  logs: string, };

export type ArticleQuestion = {
  /** Its words. */
  text: string,
  /** The time of the stop that decides it. */
  decidedNs: number,
  /** The words of each answer, whether it is right, and why. */
  answers: Array<[string, boolean, string]>,
  /** The position of each answer that the run cannot decide, and why. None of them is right. */
  undecided: Array<[number, string]>, };

export type ArticleSection = {
  /** The run that it belongs to. */
  run: number,
  /** May be empty. */
  heading: Array<Prose>,
  /** The paragraphs. */
  body: Array<Prose>,
  /** The moment that the stage shows for it. */
  stop: ArticleStop | null,
  /** The question that follows it. */
  question: ArticleQuestion | null,
  /** The same in a homework, which does not tell the right answers. */
  task: ArticleTask | null,
  /** The goal that follows it. */
  goal: ArticleGoal | null, };

export type ArticleStop = {
  /** The id of its caption. */
  id: string,
  /** When its picture is clearest. */
  atNs: number,
  /** The spans since the stop before in which the reader follows the messages. The rest of the way is waiting. */
  spans: Array<[number, number]>,
  /** Where it would be false of the Raft paper or of TiKV. */
  deviation: Deviation | null, };

export type ArticleTask = {
  /** Its words. */
  text: string,
  /** Those of each answer. */
  answers: Array<string>,
  /** The digit that stands for each answer in a submission. It does not depend on the answer's position. */
  digits: string,
  /** With given logs, the terms in each at this stop. A small stage shows only their ends. */
  logs: Array<Array<number>>,
  /** Whether the reader ticks all right answers. */
  takesSeveral: boolean, };

export type Availability = "writable" | "readable" | "unavailable";

export type Bookmark = {
  /** The moment on screen. */
  at: Moment,
  /** What the reader has chosen there. */
  reader: ReaderState, };

export type Branch = {
  /** Its id. */
  id: number,
  /** The branch that it forked from. */
  parent: number | null,
  /** Its display name. */
  name: string,
  /** When it forked. */
  fromNs: number,
  /** The latest time that the run reached on it. */
  headNs: number,
  /** Whether the run is on it. */
  current: boolean,
  /** Its outcome so far. */
  outcome: RunOutcome,
  /** Its outcome so far, with the impact on clients. */
  result: Outcome,
  /** Start and end of each period in which some key was unavailable for writes. */
  gaps: Array<[number, number]>, };

export type Caption = {
  /** Stable name, for links. */
  id: string,
  /** The phase, from 1 to 4; 0 in a built-in scenario. */
  phase: number,
  /** One sentence for a general audience; `**…**` marks important words. */
  text: string,
  /** More details. */
  details: string,
  /** The OpenRaft call behind it. */
  call: string,
  /** TiKV's term. */
  tikv: string,
  /** When its event happened; `None` if it has not. */
  shownNs: number | null,
  /** Its content as data, if the engine derived the sentence from the current state. */
  statement: Statement | null, };

export type Cause = {
  /** Its first event. */
  seq: number,
  /** When it happened. */
  timeNs: number,
  /** The node on which it happened. */
  node: number | null,
  /** A short description. */
  text: string, };

export type CauseSearch = {
  /** The search as text. */
  state: string,
  /** The replays that are needed next; none if the search is over. */
  requests: Array<ChangedReplays>, };

export type ChangedReplay = {
  /** The change, as in [`ChangedReplays`]. */
  change: string,
  /** Its outcome. */
  outcome: MeasuredReplay, };

export type ChangedReplays = {
  /** The change, as [`ReplayPlan::with_change`](super::ReplayPlan::with_change) reads it; empty for the run itself. */
  change: string,
  /** What to add to the run's seed for the first one. */
  firstSeedOffset: number,
  /** How many replays. */
  count: number, };

export type Check = {
  /** `None` while the outcome of a trial is missing. */
  truth: Truth | null,
  /** What is the case. */
  text: string,
  /** What a search has assumed; may be empty. */
  assumed: string,
  /** A script that shows this, from this moment on; may be empty. */
  script: string,
  /** An earlier moment that shows it. */
  pastNs: number | null, };

export type Client = {
  /** 1, 2, …. The page calls it `client 1`, messages call it `c1`. */
  id: number,
  /** Its routing cache, by range. */
  routes: Array<Route>,
  /** Its pending operation, such as `write 17` or `read 180`; empty if it is idle. */
  pending: string,
  /** The node to which it sent its request. */
  target: number | null,
  /** Its position in that node's queue; 0 while it is served, `None` while its request is in
 * flight. */
  queuePosition: number | null,
  /** Attempts of the pending operation so far. */
  attempts: number,
  /** Why its last attempt failed, in a sentence; empty if no attempt has failed. */
  lastError: string,
  /** The last update of its routing cache, such as `shard_a epoch 1 → 2`; empty before the
 * first one. */
  lastRouteUpdate: string,
  /** Time since that update. */
  sinceRouteUpdateNs: number | null,
  /** The node that it is located next to, if any. */
  home: number | null,
  /** Median latency of its operations in the last virtual second; 0 if it had none. */
  latencyNs: number,
  /** Operations that succeeded. */
  ok: number,
  /** Operations that failed. */
  failed: number,
  /** Operations whose outcome is unknown. */
  unknown: number, };

export type ClientHistory = {
  /** Their latest requests, oldest first. */
  requests: Array<RequestLine>,
  /** Which nodes the client reaches, unless that is all of them. */
  reach: Array<string>,
  /** The key and the value that the page offers for a request by hand. */
  nextWrite: [number, number], };

export type Command = { "type": "next_phase" } | { "type": "phase",
  /** The phase, from 1 to 4. */
  phase: number, } | { "type": "crash", node: NodeId, } | { "type": "restart", node: NodeId, } | { "type": "pause", node: NodeId, } | { "type": "resume", node: NodeId, } | { "type": "isolate", node: NodeId, } | { "type": "separate",
  /** The groups. Nodes within a group can talk. */
  groups: Array<Array<NodeId>>,
  /** Cut only messages from an earlier group to a later one. */
  one_way: boolean, } | { "type": "cut" } & LinkTraffic | { "type": "hold" } & LinkTraffic | { "type": "release" } & LinkTraffic | { "type": "heal_link" } & LinkTraffic | { "type": "slow_link", from: NodeId, to: NodeId,
  /** The delay, at most [`DELAY_MAX_NS`](Self::DELAY_MAX_NS). */
  by_ns: number, } | { "type": "lossy_link", from: NodeId, to: NodeId,
  /** Share of messages that are lost. */
  loss_permille: number,
  /** Share of messages that arrive twice. */
  duplicate_permille: number,
  /** Longest random delay of a message. Later messages can overtake it. At most
 * [`DELAY_MAX_NS`](Self::DELAY_MAX_NS). */
  reorder_ns: number, } | { "type": "cut_off", node: NodeId,
  /** Clients or placement. */
  from: ExternalPeer, } | { "type": "reconnect", node: NodeId,
  /** Clients or placement. */
  to: ExternalPeer, } | { "type": "heal" } | { "type": "heal_node", node: NodeId, } | { "type": "drop_message", id: number, } | { "type": "delay_message", id: number,
  /** The delay, at most [`DELAY_MAX_NS`](Self::DELAY_MAX_NS). */
  by_ns: number, } | { "type": "duplicate_message", id: number, } | { "type": "release_message", id: number, } | { "type": "elect", shard: ShardId, node: NodeId, } | { "type": "hold_timers" } | { "type": "release_timers" } | { "type": "hold_apply", node: NodeId, shard: ShardId, } | { "type": "release_apply", node: NodeId, shard: ShardId, } | { "type": "slow_disk", node: NodeId,
  /** The time of a flush, at most [`DELAY_MAX_NS`](Self::DELAY_MAX_NS). */
  flush_latency_ns: number, } | { "type": "hold_disk", node: NodeId, } | { "type": "release_disk", node: NodeId, } | { "type": "fill_disk", node: NodeId, } | { "type": "free_disk", node: NodeId, } | { "type": "lose_disk", node: NodeId, } | { "type": "set_clock", node: NodeId,
  /** How far the clock is ahead, at most [`CLOCK_OFFSET_MAX_NS`](Self::CLOCK_OFFSET_MAX_NS)
 * in either direction. */
  offset_ns: number,
  /** How much faster the clock runs, at most
 * [`CLOCK_DRIFT_MAX_PPM`](Self::CLOCK_DRIFT_MAX_PPM) in either direction. */
  drift_ppm: number, } | { "type": "split", shard: ShardId,
  /** First key of the new shard. */
  key: Key, } | { "type": "transfer_leader", shard: ShardId, node: NodeId, } | { "type": "move", shard: ShardId,
  /** The nodes of the voters. */
  voters: Array<NodeId>,
  /** The nodes of the learners. */
  learners: Array<NodeId>, } | { "type": "crash_placement" } | { "type": "restart_placement" } | { "type": "write", key: Key, value: number, } | { "type": "read", key: Key, } | { "type": "delete", key: Key, } | { "type": "compare_and_set", key: Key,
  /** The expected value; `None` means that the key has no value. */
  expected: number | null, value: number, } | { "type": "scan",
  /** First key. */
  start: Key,
  /** The key after the last one. */
  end: Key, } | { "type": "load",
  /** Whether it runs. */
  on: boolean, } | { "type": "luck",
  /** Each salt gives different choices. */
  salt: number, } | { "type": "title",
  /** At most [`TITLE_MAX`](Self::TITLE_MAX) characters. */
  text: string, } | { "type": "say",
  /** At most [`CAPTION_MAX`](Self::CAPTION_MAX) characters; `**…**` marks important words. */
  text: string, } | { "type": "mark" } | { "type": "merge",
  /** One of the shards. */
  shard: ShardId,
  /** Its neighbour. */
  with: ShardId, } | { "type": "back_up" } | { "type": "restore_disk", node: NodeId, } | { "type": "restore_placement" } | { "type": "lose_placement" } | { "type": "flip_bit", node: NodeId,
  /** The shard of the replica. */
  shard: ShardId, } | { "type": "drain", node: NodeId, } | { "type": "undrain", node: NodeId, } | { "type": "pre_vote", shard: ShardId, node: NodeId, } | { "type": "client",
  /** Its number, from 1. */
  number: number, };

export type CommandReference = {
  /** What it is about. */
  topic: string,
  /** A line of a script. */
  example: string,
  /** What the line does. */
  does: string, };

export type Commentary = {
  /** The view's captions and the narrator's latest steps. The last one is the headline. */
  steps: Array<StepCaption>,
  /** Whether the headline is a step that the view lacks. Otherwise it is the view's newest caption. */
  hasHeadline: boolean,
  /** Whether the narrator chooses the events that playback stops at. If a script has captions, it stops at every major event. */
  isNarrated: boolean,
  /** Whether a command still lacks the step that says how it ended, or why it is stuck. */
  owesAnswer: boolean,
  /** The newest split entry that a leader has proposed. */
  splitEntry: SplitEntry | null,
  /** The node that is down or paused, and without which the running phase cannot end. */
  awaitedNode: number | null,
  /** The place of the run in a lesson that has an article. */
  lesson: Lesson | null,
  /** The label of the rule that is switched off, by a lesson or by a script. */
  ruleOff: string | null,
  /** Whether the page offers what a teacher needs: requests, walls and timers. */
  hasClassroomTools: boolean,
  /** Whether the election timers are held. */
  holdsTimers: boolean,
  /** The requests of a lesson or of commands, unless the run has a load. */
  client: ClientHistory | null,
  /** The latest attempts of the requests that commands have given to clients. */
  attempts: Array<OpenRequest>,
  /** Whether the run belongs to a lesson in which shards change. */
  isAboutShards: boolean, };

export type ComparedEvent = {
  /** When it happened in each run. */
  atNs: [number | null, number | null],
  /** Its text in each run. */
  texts: [string, string],
  /** The shard that it is about. */
  shard: number | null, };

export type Comparison = {
  /** The impact on clients in each run. */
  results: [Outcome, Outcome],
  /** The key ranges that had a write outage in at least one of the runs. */
  ranges: Array<RangeComparison>,
  /** The events of both runs, from the first difference on. */
  rows: Array<ComparedEvent>,
  /** The outcomes. */
  outcomes: [RunOutcome, RunOutcome],
  /** Start and end of each period in which some key was unavailable for writes. */
  gaps: [Array<[number, number]>, Array<[number, number]>],
  /** When the runs ended. */
  endsNs: [number, number], };

export type ConfidenceInterval = {
  /** Lower bound. */
  low: number,
  /** Upper bound. */
  high: number, };

export type Countermeasure = {
  /** Its short name. */
  name: string,
  /** The change, as [`ReplayPlan::with_change`] reads it. */
  change: string,
  /** The drawback of the change, in words. */
  cost: string, };

export type CourseUnit = {
  /** The title of its chapter. */
  chapter: string,
  /** Its name in links; empty for the four phases. */
  name: string,
  /** Its question or its task. */
  title: string,
  /** Whether the reader makes the moves. */
  isExercise: boolean, };

export type DecisionPoint = {
  /** The moment from which on random choices differ; `None` if they differ from the start. */
  atNs: number | null,
  /** All replays. */
  replays: number,
  /** The replays that count. A replay in which a command was refused does not. */
  counted: number,
  /** How many of the counted replays have the outcome in question. */
  matching: number,
  /** Their share, as a confidence interval. */
  confidence: ConfidenceInterval, };

export type DecisionSearch = {
  /** The state of the search as text. */
  state: string,
  /** How many replays from each moment had that outcome. */
  points: Array<DecisionPoint>,
  /** From this moment on all replays have that outcome; `null` until it is found. */
  pointOfNoReturnNs: number | null,
  /** Whether the commands of the run decided it: nearly all replays from the start have that outcome. */
  isByCommands: boolean,
  /** The last fault before the outcome, and when it happened. */
  fault: [number, string] | null,
  /** The replays that are needed next; none if the search is over. */
  requests: Array<ReplayRequest>, };

export type Destination = {
  /** The shard's id. */
  shard: number,
  /** The nodes of its voters. */
  voters: Array<number>,
  /** The nodes of its learners. */
  learners: Array<number>, };

export type Deviation = "pre-vote" | "lease" | "step-down" | "leased-writes" | "refusal-term" | "stored-vote" | "one-leader" | "empty-entry" | "next-index" | "first-term" | "split-writes" | "configuration";

export type DiskFault = "full" | "stuck" | "slow" | "lost";

export type DistinguishingEvent = {
  /** The event's text. */
  text: string,
  /** How often it must happen in one replay to count: 2 means that it happens again. */
  times: number,
  /** In how many replays of the first group it happens, and how many replays that group has. */
  matching: [number, number],
  /** The same for the other group. */
  others: [number, number], };

export type Effect = "endsProcess" | "stopsTasks" | "stopsFlushes" | "slowsFlushes" | "losesData" | "stopsApply" | "breaksLinks" | "slowsLinks" | "isolates" | "blocksClients" | "blocksPlacement" | "skewsClock" | "survivesCrash";

export type EntryKind = "data" | "membership" | "split" | "blank" | "freeze" | "absorb" | "fence" | "thaw";

export type EntryState = "absent" | "open" | "committed" | "void" | "doomed";

export type EventView = {
  /** Its sequence number. */
  seq: number,
  /** When it happened. */
  timeNs: number,
  /** Its stable name, such as `split_applied`. */
  name: string,
  /** Its text, on one line. */
  text: string,
  /** Whether it is a major event, which the page lists even when the simulation runs fast. */
  major: boolean,
  /** The node that it happened on. */
  node: number | null,
  /** The shard that it is about. */
  shard: number | null, };

export type Experiment = {
  /** Its short name. */
  name: string,
  /** The question that it answers. It continues "What if". */
  question: string,
  /** The change, as [`ReplayPlan::with_change`](super::ReplayPlan::with_change) reads it. */
  change: string, };

export type Explanation = {
  /** What it is about: `shard`, `replica`, `client` or `phase`. */
  kind: string,
  /** The id of that shard, replica, client or phase. */
  id: number,
  /** The question, such as `Why is entry 17 of shard_a not committed?`. */
  question: string,
  /** The answer, in a sentence or two. */
  answer: string, };

export type Export = "text" | "json" | "perfetto" | "mermaid";

export type ExternalPeer = "clients" | "placement";

export type Fault = { "kind": "crash", node: number, } | { "kind": "pause", node: number, } | { "kind": "isolation", node: number, } | { "kind": "links", links: Array<[number, number]>, } | { "kind": "slowLink", from: number, to: number, } | { "kind": "disk", node: number, state: DiskFault, } | { "kind": "apply", node: number, shard: number, } | { "kind": "clock", node: number, } | { "kind": "noClients", node: number, } | { "kind": "noPlacement", node: number, } | { "kind": "placementDown" };

export type Focus = {
  /** The shards that it is about; the others fold. Empty for all. */
  shards: Array<number>,
  /** The logs that are open. */
  logs: Array<LogRows>,
  /** The quorums of the first log's subject, or else of its replicas. */
  quorums: Array<Quorum>,
  /** At most one for each replica. */
  remarks: Array<Remark>,
  /** The id and the content of each message that matters, the most important first. */
  labels: Array<[number, string]>,
  /** Whether it is about what placement, clients and replicas believe, so that their maps matter more than a log. */
  isAboutMaps: boolean,
  /** `None` unless the stage shows every entry and message of a single shard. */
  paper: Paper | null, };

export type ForeignSetting = {
  /** The system. */
  system: string,
  /** The name of the setting there. */
  name: string,
  /** Its default there, as a value of the option here. */
  default: string, };

export type FormerRange = {
  /** The shard, which may no longer exist. */
  shard: number,
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** When it got these keys. */
  fromNs: number,
  /** When its range changed. */
  toNs: number, };

export type Handover = "split" | "transfer" | "merge" | "frozen" | "wake";

export type HotKeys = "middle" | "oneRange" | "oneKey" | "increasing" | "hashed";

export type Incident = {
  /** Its text in the event list. */
  text: string,
  /** What failed. */
  fault: Fault,
  /** The node that it affected, if it was a single one. */
  node: number | null,
  /** When it happened. */
  atNs: number,
  /** When it ended, such as when the node restarted; `None` while it is active. */
  endedNs: number | null,
  /** The first key range that it made unavailable for writes: first key, and last key inclusive. */
  affectedKeys: [number, number] | null,
  /** Time from the fault until a replica asked for votes, in an outage that it caused. */
  noticedAfterNs: number | null,
  /** Time until all keys were writable again. */
  recoveredAfterNs: number | null,
  /** The length of the longest outage that it caused; `None` while one lasts, or if there was none. */
  outageNs: number | null,
  /** The nodes that ended these outages. */
  elected: Array<number>, };

export type IncidentReport = {
  /** [`Report::to_markdown`]. */
  markdown: string,
  /** [`Report::to_html`]. */
  html: string,
  /** The impact, in a few words. */
  title: string,
  /** The sections, in reading order. */
  sections: Array<ReportSection>, };

export type Interruption = {
  /** Whether it was measured or inferred. */
  kind: InterruptionKind,
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** When it began. */
  fromNs: number,
  /** When it ended; `None` while it lasts. */
  toNs: number | null, };

export type InterruptionKind = "outage" | "noLeader" | "pause";

export type Key = number;

export type KeyBlock = {
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** A digit for each cell: 0 if none of its keys has a value, otherwise a shade from 1 to 3 for the first value. */
  cells: string, };

export type KeySpace = {
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** Operations in the last virtual second, in equal ranges of keys. Empty for an application without ranges of keys. */
  heat: Array<number>, };

export type Lesson = {
  /** Its position among the runs of the lesson's file. */
  run: number,
  /** Whether it has had no commands but those of the lesson, and has not reached a goal. */
  isFollowed: boolean,
  /** Whether it has reached its goal, so that the reader makes the moves. */
  isTurn: boolean, };

export type Link = {
  /** The sending node. */
  from: number,
  /** The receiving node. */
  to: number,
  /** Set if only messages of this shard are affected. */
  shard: number | null,
  /** Set if only messages of this kind are affected. */
  kind: MessageKind | null,
  /** Whether messages are lost. */
  cut: boolean,
  /** Whether messages are held. */
  held: boolean,
  /** Extra latency. */
  slowNs: number,
  /** Lost messages per thousand. */
  lossPermille: number,
  /** Duplicated messages per thousand. */
  duplicatePermille: number,
  /** Longest random delay of a message. Later messages can overtake it. */
  reorderNs: number, };

export type LinkTraffic = {
  /** The sending node. */
  from: NodeId,
  /** The receiving node. */
  to: NodeId,
  /** Only messages of this shard. */
  shard: ShardId | null,
  /** Only messages of this kind. */
  kind: MessageKind | null, };

export type Load = {
  /** The number of clients. */
  clients: number,
  /** How their requests are spread. */
  keys: HotKeys,
  /** The middle of the hot range, or the hot key. */
  key: number, };

export type Log = {
  /** The replica. */
  replica: number,
  /** Its shard. */
  shard: number,
  /** Its node. */
  node: number,
  /** Index of the last purged entry; 0 if none was purged. */
  purged: number,
  /** The last entries. */
  entries: Array<LogEntry>, };

export type LogEntry = {
  /** Its index. */
  index: number,
  /** Its term. */
  term: number,
  /** Its kind. */
  kind: EntryKind,
  /** Its content, as the application prints it; empty if the page does not show it. */
  text?: string, };

export type LogRows = {
  /** The shard's id. */
  shard: number,
  /** The most important first. The page shows as many as fit, in the order of the log. */
  indexes: Array<number>,
  /** The index that the sentence is about. */
  subject: number | null,
  /** What the replicas have at these indexes. */
  entries: Array<RowEntry>, };

export type LostMessage = { id: number, shard: number | null, from: Message['from'], to: Message['to'],
  /** Whether it has reached its node, which was down. */
  hasArrived: boolean,
  /** Whether its sender repeats it all the time. */
  isRoutine: boolean,
  /** What it was; empty for a reply. */
  label: string, };

export type MarkedEvent = {
  /** What it means for the timeline, if its name does not say that. */
  milestone: Milestone | null,
  /** Its sequence number. */
  seq: number,
  /** When it happened. */
  timeNs: number,
  /** Its stable name, such as `split_applied`. */
  name: string,
  /** Its text, on one line. */
  text: string,
  /** Whether it is a major event, which the page lists even when the simulation runs fast. */
  major: boolean,
  /** The node that it happened on. */
  node: number | null,
  /** The shard that it is about. */
  shard: number | null, };

export type MeasuredReplay = {
  /** Its outcome. Its only events are the refusal of a command, or else the changes that were not completed. */
  outcome: ReplayOutcome,
  /** Whether a client read a stale value. */
  hasStaleRead: boolean,
  /** Whether a node started an election while its leader was still accepting writes. */
  hasFalseElection: boolean,
  /** The median latency of all operations that succeeded; `None` if none did. */
  latencyNs: number | null,
  /** The longest time that a client waited for an operation to end. */
  longestWaitNs: number, };

export type Message = {
  /** Its id, which is never reused. */
  id: number,
  /** Its kind. */
  kind: MessageKind,
  /** Whether it is a reply. */
  reply: boolean,
  /** For a reply: whether the request succeeded. */
  ok: boolean,
  /** The shard that it is about; `None` for messages of placement. */
  shard: number | null,
  /** The sender: `n1`, `c1` or `placement`. */
  from: `n${number}` | `c${number}` | 'placement',
  /** The receiver: `n1`, `c1` or `placement`. */
  to: `n${number}` | `c${number}` | 'placement',
  /** When it was sent. */
  sentNs: number,
  /** When it will arrive; `None` while it is held. */
  dueNs: number | null,
  /** Its size in bytes. */
  bytes: number,
  /** Its content in a few words, such as `entries 207..210, commit 206`. */
  summary: string, };

export type MessageDiagram = {
  /** Start of the period. */
  fromNs: number,
  /** End of the period. */
  toNs: number,
  /** The messages that fit in the diagram, in the order in which they were sent. */
  messages: Array<SentMessage>,
  /** The major events, in order. */
  events: Array<EventView>,
  /** How many routine messages are left out, because there are too many. */
  folded: number,
  /** Before this time, other messages are missing too. */
  completeFromNs: number,
  /** The elections, splits and snapshots. */
  activities: Array<Activity>, };

export type MessageKind = "vote" | "pre_vote" | "append" | "heartbeat" | "snapshot" | "transfer" | "write" | "read" | "read_index" | "placement";

export type Milestone = { "kind": "elected" } | { "kind": "phaseCompleted",
  /** The phase, from 1 to 4. */
  phase: number, } | { "kind": "fault",
  /** What it does. */
  effects: Array<Effect>, } | { "kind": "repair" };

export type MissedChange = "split" | "merge" | "removal";

export type MissingVoter = {
  /** Its node. */
  node: number,
  /** What is wrong. */
  trouble: Trouble, };

export type Moment = {
  /** Timers fired. */
  fired: number,
  /** Virtual time. */
  timeNs: number,
  /** Commands carried out. */
  commands: number,
  /** Steps taken: timers whose firing recorded an event. */
  steps: number,
  /** Sequence number of the last event. */
  event: number, };

export type NextPhase = {
  /** A few words for a button. */
  about: string,
  /** The shard that it changes. */
  shard: number,
  /** The split key, if it splits the shard. */
  key: number | null,
  /** The nodes that get a replica of the shard. */
  nodes: Array<number>, };

export type Node = {
  /** 1 to 5. */
  id: number,
  /** `n1` to `n5`. */
  name: string,
  /** Up, paused or down. */
  status: NodeStatus,
  /** Whether all links to and from it are cut. */
  isolated: boolean,
  /** How long a flush of its disk takes. */
  flushLatencyNs: number,
  /** The offset of its clock; `None` if it is unknown, as on real machines. */
  clockOffsetNs: number | null,
  /** Whether it has replicas, but none that votes. */
  hasNoVoter: boolean,
  /** Client operations that it served in the last virtual second. */
  opsPerSecond: number,
  /** Client operations in its queue. */
  queued: number,
  /** The number of times that it has started. */
  starts: number,
  /** How many replicas it has of the [sleeping ranges](super::View::sleeping_ranges). */
  sleepingReplicas: number, };

export type NodeId = number;

export type NodeStatus = "up" | "paused" | "down";

export type Obstacle = { "kind": "noQuorum",
  /** The voters that can. */
  left: Array<number>,
  /** The others, and what is wrong with each. */
  missing: Array<MissingVoter>,
  /** The size of a quorum. */
  needed: number, } | { "kind": "stuckLeader",
  /** The leader. */
  leader: MissingVoter, } | { "kind": "handover",
  /** Which of them. */
  handover: Handover, } | { "kind": "campaign",
  /** Its node. */
  node: number,
  /** Its term. */
  term: number, } | { "kind": "unconfirmedLeader",
  /** The leader. */
  node: number, } | { "kind": "noLeader",
  /** The last leader, if it has failed. */
  failed: number | null,
  /** The node whose timeout is likely to expire first. */
  next: number | null, } | { "kind": "jointConfiguration",
  /** The voters that cannot take part. */
  missing: Array<MissingVoter>, };

export type OpenRequest = {
  /** The ids of the request, and of the reply once that is sent. */
  messages: Array<number>,
  /** Such as `Read`. */
  name: string,
  /** The sender. */
  client: number,
  /** The node of the receiver. */
  to: number,
  /** The key, and the route that the client has for it. */
  fields: Array<[string, string]>,
  /** Whether each check has passed, and the check in the receiver's words. Empty until the reply is sent. */
  checks: Array<[boolean, string]>,
  /** The result. Empty until the reply is sent. */
  reply: Array<[string, string]>, };

export type Operation = {
  /** Its client. */
  client: number,
  /** Its number among the client's operations. */
  serial: number,
  /** The request and, once it completed, the answer, such as `write 104 = 7` or `read 104: 7`. */
  text: string,
  /** Its key; for a scan, the first one. */
  key: number,
  /** Whether it is a write. */
  isWrite: boolean,
  /** The shard of its last request. */
  shard: number | null,
  /** The node of its last request. Once it completed, that is the node that answered. */
  node: number | null,
  /** When it began; `None` if the trace no longer has that event. */
  startedNs: number | null,
  /** When it completed; `None` while it is pending. */
  endedNs: number | null,
  /** The event of its completion. */
  completed: number | null,
  /** Its status. */
  status: OperationStatus,
  /** Number of attempts. */
  attempts: number,
  /** If it violates a property: what is wrong, in a sentence. */
  violation: string | null,
  /** The operation that it contradicts, by client and number. */
  contradicts: [number, number] | null, };

export type OperationStatus = "waiting" | "done" | "failed" | "unknown";

export type Operations = {
  /** Start of the period. It is later than requested if the trace no longer has all events. */
  fromNs: number,
  /** End of the period. */
  toNs: number,
  /** Number of clients. */
  clients: number,
  /** The operations, by client, then by start. */
  operations: Array<Operation>, };

export type Origin = {
  /** The parent shard. */
  parent: number,
  /** Index of the split in the parent's log. */
  index: number,
  /** First index of the new shard's log. */
  first: number, };

export type Outcome = {
  /** The length of the [worst](super::Interruption::worst) interruption that is over; `None` without one. */
  longestOutageNs: number | null,
  /** The start of the worst ongoing interruption. */
  unwritableSinceNs: number | null,
  /** Client operations that failed or whose outcome is unknown. */
  failedOperations: number,
  /** How many violations the checkers found. */
  violations: number,
  /** Client operations that succeeded in the last second. */
  operationsPerSecond: number,
  /** Median latency of these operations, including retries; `None` without one. */
  latencyNs: number | null, };

export type Paper = {
  /** One for each replica. */
  states: Array<PaperState>,
  /** The latest calls, and that of the sentence. */
  calls: Array<PaperCall>,
  /** The request of the call that the sentence is about. */
  call: number | null, };

export type PaperCall = {
  /** The ids of the request, and of the reply once that is sent. */
  messages: Array<number>,
  /** Such as `AppendEntries`. */
  name: string,
  /** The node of the sender. */
  from: number,
  /** The node of the receiver. */
  to: number,
  /** The arguments. */
  fields: Array<[string, string]>,
  /** Whether each check has passed, and the check in the receiver's words. Empty until the request arrives. */
  checks: Array<[boolean, string]>,
  /** The results. Empty until the reply is sent. */
  reply: Array<[string, string]>,
  /** The indexes of the two entries that are compared: the sender's, and the receiver's. */
  compared: [number, number],
  /** Whether that comparison has failed. */
  isMismatch: boolean,
  /** The term of the compared entry, if the receiver has deleted it. */
  deletedTerm: number | null, };

export type PaperState = {
  /** Its node. */
  node: number,
  /** The latest term that it knows. */
  currentTerm: number,
  /** The node that its stored vote names. */
  votedFor: number | null,
  /** The last entry that it knows to be committed. */
  commitIndex: number,
  /** The last entry that it has applied. */
  lastApplied: number,
  /** From which entry the newest leader sends. */
  nextIndex: number | null,
  /** Up to which entry that leader knows both logs to be equal. */
  matchIndex: number | null, };

export type PartitionSide = {
  /** Its nodes, by id. */
  nodes: Array<number>,
  /** The shards for which its running nodes are a majority, by their own newest membership. */
  majorityOf: Array<number>,
  /** If there is only one shard: how many of how many voters the side has, and whether that is a majority. A joint
 * configuration has two such counts. */
  counts: Array<[number, number, boolean]>, };

export type PendingRequest = {
  /** The client's id. */
  client: number,
  /** Such as `write` or `scan`. */
  verb: string,
  /** Its key; for a scan, the first one. */
  key: number, };

export type Performance = {
  /** The throughput. */
  requestsPerSecond: number,
  /** The median latency; 0 without requests. */
  latencyNs: number, };

export type Phase = {
  /** The last complete phase; 0 before the first one. */
  completed: number,
  /** The running phase; 0 if none is running. */
  running: number,
  /** The names of the four phases. */
  names: Array<string>,
  /** What the next phase does; `None` after the last one, or if the run's options do not fit the
 * phases. */
  next: NextPhase | null,
  /** What the running phase waits for, in a sentence; empty if none is running. */
  waitingFor: string,
  /** The cost of each complete phase. */
  costs: Array<PhaseCost>,
  /** Whether all phases are complete, and no fault has disturbed the throughput of the first or the last one. */
  isComparable: boolean, };

export type PhaseCost = {
  /** The phase, from 1 to 4. */
  phase: number,
  /** Virtual time from its command to its end. */
  durationNs: number,
  /** Messages sent. */
  messages: number,
  /** Bytes sent. */
  bytes: number,
  /** The longest time in which some key could not be written. */
  unwritableNs: number,
  /** The mean round trip of a link, for comparison. */
  roundTripNs: number,
  /** Client operations that completed between its start and the start of the next phase, or now. */
  operations: number,
  /** Client operations in the second before the end of that period. */
  operationsPerSecond: number,
  /** Median latency of these operations, including retries. */
  latencyNs: number,
  /** 99th percentile of the latency. */
  latencyP99Ns: number,
  /** The digest at its end. */
  digest: string, };

export type PlacementRow = {
  /** The shard's id. */
  shard: number,
  /** The shard's name. */
  name: string,
  /** One cell for each node: `L`, `F`, `N`, `C`, `U` or `–`. */
  cells: Array<string>, };

export type Plan = {
  /** The shard's id. */
  shard: number,
  /** Such as `Move shard_b to n4 and n5`. */
  title: string,
  /** The figures that placement has compared; empty if an operator has asked for the change. */
  reason: string,
  /** Its steps in their order. */
  steps: Array<string>,
  /** How many of them are done. The next one is under way. */
  done: number,
  /** The number of other changes that are under way. */
  others: number, };

export type Position = {
  /** Why the run stopped there. */
  stop: StopReason,
  /** The end of the current branch. */
  headNs: number,
  /** Whether the current branch continues after this moment. */
  isInPast: boolean,
  /** Whether a script is running. */
  isRunningScript: boolean,
  /** When the run diverged from its recording; `null` if it has not. */
  divergedNs: number | null,
  /** Timers fired. */
  fired: number,
  /** Virtual time. */
  timeNs: number,
  /** Commands carried out. */
  commands: number,
  /** Steps taken: timers whose firing recorded an event. */
  steps: number,
  /** Sequence number of the last event. */
  event: number, };

export type Prevention = {
  /** The change. */
  measure: Countermeasure,
  /** The replays without it. */
  before: Array<MeasuredReplay>,
  /** The same seeds with it. */
  after: Array<MeasuredReplay>, };

export type Progress = {
  /** The replica's node. */
  node: number,
  /** The last log index that is known to match. */
  matched: number, };

export type Prose = string | {
  /** Its name. */
  tag: string,
  /** Where a link leads: to a web address, or to `#scenario=…`. Empty for other elements. */
  link: string,
  /** The number of the first item of a list; 0 for other elements. */
  start: number,
  /** Its content. */
  children: Array<Prose>, };

export type Question = { "kind": "outage",
  /** The shortest outage that counts. */
  leastNs: number, } | { "kind": "unrecovered" } | { "kind": "violation" } | { "kind": "faultError" };

export type Quorum = {
  /** The nodes of the voters. */
  nodes: Array<number>,
  /** Those that count so far. */
  counted: Array<number>,
  /** The size of their majority. */
  needed: number,
  /** What the counted voters have done, such as `have it on disk`. */
  claim: string,
  /** Whether a majority does not commit the entry, because it is from an older term than the leader. */
  isOfOldTerm: boolean,
  /** Whether the log of a later leader excludes the entry, so that no count can commit it. */
  isReplaced: boolean, };

export type RangeComparison = {
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** The total duration of its outages in each run. */
  unwritableNs: [number, number], };

export type ReaderState = {
  /** The name of what is selected, such as `node:2`. */
  selection: string | null,
  /** The id of the headline, if that is not the newest sentence. */
  sentence: string | null,
  /** A digit for each question of a lesson so far: the number of the reader's answer, or 0 if it was skipped. */
  answers: string | null,
  /** Earlier links and files have only the index of the answer to their run's question. */
  guess: number | null,
  /** The current section of a lesson if it has no stop, or the section at which the reader has left the lesson. */
  section: number | null,
  /** The key at which the reader has left the handle of the cut. */
  cutKey: number | null,
  /** Since when the cluster has only been serving while the page waits for a click. */
  waitingSinceNs: number | null,
  /** When the page's own first script ends. Playback does not stop there. */
  openingEndNs: number | null, };

export type Reading = {
  /** Since when the cluster has only been serving while the page waits for a click. That time ages no sentence. */
  waitingSinceNs: number | null, };

export type Remark = {
  /** The replica's id. */
  replica: number,
  /** The fact. */
  words: Array<string>,
  /** Whether something is broken. */
  isBad: boolean,
  /** Whether it matters more than a timer that runs out. */
  isUrgent: boolean, };

export type ReplayComparison = {
  /** The replays without the change. */
  before: ReplaySummary,
  /** The replays with the change. */
  after: ReplaySummary,
  /** How many recovered later with the change, or not at all. */
  slower: number,
  /** How many recovered earlier with the change. */
  faster: number, };

export type ReplayEvent = {
  /** When it happened. */
  timeNs: number,
  /** Its text. */
  text: string, };

export type ReplayFindings = {
  /** The search for the commands that caused the failure, as [`CauseSearch::to_text`] writes it; empty if there was
 * none. */
  causes: string,
  /** The changes that were tried to prevent the failure. */
  preventions: Array<Prevention>, };

export type ReplayFrom = {
  /** The moment from which the replay used another seed; `null` for the whole run. */
  atNs: number | null,
  /** Its outcome. */
  outcome: ReplayOutcome, };

export type ReplayOutcome = {
  /** The length of the longest [`Interruption`], measured or inferred, so that a change cannot look worse for
 * removing a short outage. If `is_over` is false, this is how long the ongoing one had lasted when the replay
 * stopped. */
  outageNs: number,
  /** Whether every key can be written again. */
  isRecovered: boolean,
  /** How many violations the checkers found. */
  violations: number,
  /** Operations that failed or whose outcome is unknown. */
  failedOperations: number,
  /** Whether a command was refused. The replay is not comparable then. */
  isRefused: boolean,
  /** The major events, in order. If a command was refused, one more says which, and why. */
  events: Array<ReplayEvent>, };

export type ReplayRequest = {
  /** Where they start: see [`DecisionPoint::at_ns`]. */
  atNs: number | null,
  /** The first salt. The others follow it. */
  firstSeedOffset: number,
  /** How many replays. */
  count: number, };

export type ReplayStatistics = {
  /** The question that the run's own outcome raises. */
  question: Question | null,
  /** The event that best separates the replays whose answer is yes from the others. */
  distinguishingEvent: DistinguishingEvent | null, };

export type ReplaySummary = {
  /** The replays that count. */
  counted: number,
  /** The replays in which a command was refused. */
  refused: number,
  /** The replays in which some key could not be written for a time. */
  withOutage: number,
  /** The replays at whose end some key could still not be written. Their outages have no length. */
  unrecovered: number,
  /** The median length of the outages; `None` if half or more of the replays did not recover. */
  medianNs: number | null,
  /** The shortest outage; `None` if no replay recovered. */
  shortestNs: number | null,
  /** The longest outage that ended; `None` if no replay recovered. */
  longestNs: number | null,
  /** Whether all replays recovered after the same time. */
  isEqual: boolean,
  /** The replays that violated a property. */
  violated: number,
  /** The replays in which an operation failed, or ended with an unknown outcome. */
  failed: number, };

export type Replica = {
  /** Its id, which is never reused. The page shows it as `r9`. */
  id: number,
  /** Its shard. */
  shard: number,
  /** Its node. */
  node: number,
  /** Its role. */
  role: Role,
  /** The term of its vote. */
  term: number,
  /** The last log index that it knows to be committed. */
  committed: number,
  /** The last log index that it has applied. */
  applied: number,
  /** The last index of its log. */
  lastLog: number,
  /** The last log index in its snapshot. */
  snapshot: number,
  /** Its range: first key, and last key inclusive; `None` while uninitialized. */
  range: [number, number] | null,
  /** Its epoch: version and conf_ver. */
  epoch: [number, number],
  /** Number of keys that have a value. */
  keys: number,
  /** The node of its leader. */
  leader: number | null,
  /** Time since it last heard from the leader. */
  leaderHeardNs: number | null,
  /** The remaining share of its election timeout: 1000 after a message from the leader, 0 before a campaign. For a
 * leader, the remaining share of its lease. `None` for replicas that never campaign. */
  electionLeftPermille: number | null,
  /** For a learner: the share of the leader's log that it has. */
  catchUpPermille: number | null,
  /** For a candidate: the nodes that voted for it, and have saved the vote on disk. */
  votesGranted: Array<number>,
  /** For a candidate: the nodes whose answers it has, including itself. A node that is only in
 * `votes_granted` has voted, but its answer is still in flight. A node that is only here has
 * refused. */
  votesHeard: Array<number>,
  /** For a leader: the progress of the other replicas. */
  progress: Array<Progress>,
  /** Whether it is waiting for another replica on its node to apply the split that gives it its data. */
  awaitsSplit: boolean,
  /** The change of its shard that it does not know of. */
  missed: MissedChange | null,
  /** Whether a command stops it from applying entries. */
  applyHeld: boolean,
  /** Whether it sleeps because its shard is idle. */
  sleeps: boolean, };

export type ReplicaKeys = {
  /** The replica. */
  replica: number,
  /** Its data. */
  block: KeyBlock,
  /** In a small key space, each key that it stores, with its value. That includes keys outside its range. */
  values: Array<[number, string]>,
  /** The keys that it has just changed. */
  written: Array<number>,
  /** Whether it has just applied a split. */
  hasSplit: boolean, };

export type ReportSection = {
  /** The section's heading. */
  heading: string,
  /** The section's paragraphs. */
  text: Array<string>,
  /** The table's header and its rows; empty without a table. */
  table: Array<Array<string>>,
  /** A picture as SVG; empty without one. */
  picture: string,
  /** The same picture as text. */
  sketch: string,
  /** A URL that opens the run; empty without one. */
  link: string,
  /** A script or the source of a test; empty without one. */
  code: string, };

export type RequestLine = {
  /** The id of its client. */
  client: number,
  /** Such as `#2 write key 3 = 20`. */
  name: string,
  /** Such as `done` or `waiting`. */
  result: string,
  /** Who has answered, and how long that took. */
  note: Array<string>,
  /** Whether the result is wrong, or overdue. */
  isBad: boolean,
  /** Whether it had to wait for an election. */
  isLate: boolean, };

export type Role = "leader" | "follower" | "candidate" | "learner" | "uninitialized" | "asleep" | "tombstone";

export type Route = {
  /** The shard. */
  shard: number,
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** Epoch version. */
  version: number,
  /** The leader, as far as the map's owner knows. */
  leader: number | null,
  /** Whether the entry is out of date: the shard has a newer version or another leader. */
  stale: boolean,
  /** The first and last keys of the parts that another shard has, or that the named node no longer serves. */
  outdated: Array<[number, number]>, };

export type RowEntry = {
  /** The replica's id. */
  replica: number,
  /** Its index. */
  index: number,
  /** Its term; 0 if the replica's log does not have it. */
  term: number,
  /** Its content; empty for a given entry that writes nothing. */
  words: Array<string>,
  /** What has happened to it, if that is unusual. */
  note: string,
  /** How it is drawn. */
  state: EntryState, };

export type RunOptions = {
  /** An integer as text, because it may be too large for a JavaScript number. */
  seed: string,
  /** A scenario of the gallery; `null` for the four phases. */
  scenario: string | null,
  /** The number of equal shards at the start; `null` for one. */
  shards: number | null, };

export type RunOutcome = {
  /** The longest outage; without one, the longest time in which some key had no working leader. */
  outageNs: number,
  /** Client operations that failed or whose outcome is unknown. */
  failedOperations: number,
  /** How many violations the checkers found. */
  violations: number, };

export type Safety = {
  /** Whether no property is violated. */
  holds: boolean,
  /** Number of properties. */
  properties: number,
  /** Number of comparisons so far. */
  checks: number,
  /** The first violation, if any. */
  violation: Violation | null, };

export type Scenario = {
  /** Its name in links; empty for a script with a title. */
  name: string,
  /** The question that it answers. */
  title: string,
  /** The answer, in a sentence or two. */
  about: string,
  /** The properties that it shows. */
  property: string,
  /** Whether it violates one of them. */
  violatesProperty: boolean,
  /** Whether it shows a benefit of sharding. Otherwise it shows how the cluster handles a fault. */
  showsBenefit: boolean,
  /** Its script. */
  script: string, };

export type SceneDetails = {
  /** The number of consecutive keys that one cell stands for. */
  keysPerCell: number,
  /** Whether there are so few keys that cells show their values. */
  showsValues: boolean,
  /** The keys of each replica that is neither asleep nor down. Empty if there are too many shards to draw them. */
  replicas: Array<ReplicaKeys>,
  /** The keys of each snapshot in flight. Empty if there are too many shards to draw them. */
  snapshots: Array<SnapshotKeys>,
  /** The replicas of merged shards that their own node has not absorbed yet. The view leaves them out. */
  unabsorbed: Array<Replica>,
  /** The tombstones on the nodes' disks. Empty if there are too many shards to draw them. */
  tombstones: Array<Tombstone>,
  /** The first and last keys of the ranges that no replica has. */
  orphaned: Array<[number, number]>,
  /** The same for the keys that two replicas have served. */
  contested: Array<[number, number]>,
  /** The newest change that placement has not finished. */
  plan: Plan | null,
  /** The id and the content of each order in flight. */
  orders: Array<[number, string]>,
  /** The groups of nodes between which all links are cut; empty without a partition. */
  sides: Array<PartitionSide>,
  /** The messages that were lost a moment ago. */
  lost: Array<LostMessage>,
  /** The ids of the messages that are held or delayed. */
  delayed: Array<number>,
  /** The requests that have succeeded, of all clients, and the time of the last one. */
  served: [number, number] | null,
  /** Where the nodes are; empty if all are in one site. */
  sites: Array<Site>,
  /** The shards of which no majority of the voters is running. A joint configuration needs two majorities. */
  withoutMajority: Array<number>,
  /** The nodes that run no replica yet, because they are checking their disks. */
  starting: Array<number>,
  /** The nodes that have met another history of the cluster, and serve nothing. */
  halted: Array<number>,
  /** The nodes that are out of service. */
  draining: Array<number>,
  /** Those of them that can be switched off. */
  drained: Array<number>,
  /** For each node, how many milliseconds of the last second it spent on clients, and how many on following. Empty if
 * the nodes have no limit. */
  busyMs: Array<[number, number]>,
  /** The requests of the view's clients. */
  requests: Array<PendingRequest>,
  /** For each of those clients, the node that it has asked last. */
  lastAsked: Array<number | null>,
  /** Where the shards that placement is changing will end up. */
  destinations: Array<Destination>,
  /** The newest commands to placement, each with its result, oldest first. */
  commands: Array<string>,
  /** Throughput and latency in the last second. */
  performance: Performance,
  /** The same before the last command that split or moved a shard, or changed its leader. Neither second lies
 * in an outage: `None` if there are no two such seconds. */
  performanceBefore: Performance | null, };

export type SeekPlan = {
  /** The keyframe to restore first; `None` if advancing the run is enough. */
  keyframe: number | null,
  /** The branch tree as text, for [`Session::resume`]. */
  tree: string, };

export type SeekTarget = { "to": "time", "at": number } | { "to": "timers", "at": number } | { "to": "steps", "at": number } | { "to": "event", "at": number } | { "to": "moment", "at": Moment };

export type SentMessage = {
  /** The number of the event that sent it. */
  seq: number,
  /** Its kind. */
  kind: MessageKind,
  /** Whether it is a reply. */
  reply: boolean,
  /** The shard that it is about. */
  shard: number | null,
  /** The sender: `n1`, `c1` or `placement`. */
  from: Message['from'],
  /** The receiver. */
  to: Message['to'],
  /** Whether there are many like it: heartbeats, entries, and the requests of clients. */
  isRoutine: boolean,
  /** When it was sent. */
  sentNs: number,
  /** When it was delivered or lost; `None` while it is in flight. */
  endedNs: number | null,
  /** The event of its delivery; `None` if it is in flight or was lost. */
  arrived: number | null, };

export type Setting = {
  /** The name of the option. */
  name: string,
  /** Its value in this run, in script syntax. */
  value: string,
  /** The same setting in other systems. */
  elsewhere: Array<ForeignSetting>, };

export type Shard = {
  /** Its id, which is never reused. */
  id: number,
  /** `shard_a`, `shard_b`, … */
  name: string,
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** Grows with splits and merges. */
  version: number,
  /** Counts membership changes. */
  confVer: number,
  /** The node of its leader, if there is one. */
  leader: number | null,
  /** The nodes of the voters, whether they are up or not. */
  voters: Array<number>,
  /** The nodes of the learners. */
  learners: Array<number>,
  /** The split that created it; `None` for an initial shard. */
  origin: Origin | null,
  /** Operations in the last virtual second. */
  opsPerSecond: number,
  /** Median latency of these operations, including retries. */
  latencyNs: number,
  /** 99th percentile of the latency. */
  latencyP99Ns: number,
  /** Whether its load is high enough for a split. */
  hot: boolean,
  /** What clients can do with it now. */
  availability: Availability,
  /** How long it has been writable, or how long it has been unwritable. */
  sinceNs: number,
  /** Its longest outage since the start; without one, its longest inferred interruption. */
  longestGapNs: number,
  /** The split, merge or leader transfer that currently blocks its writes. */
  handover: Handover | null,
  /** When a split or a merge gave it its current range; 0 if none did. */
  rangeSinceNs: number,
  /** The earlier ranges of any shard whose first key this shard now holds. */
  formerRanges: Array<FormerRange>,
  /** The nodes that cannot install a snapshot of it, because they apply no entries. They neither store entries nor
 * vote. */
  stuckSnapshots: Array<number>,
  /** The node that accepted its last writes. */
  lastLeader: number | null,
  /** The shard that all clients are waiting for, if that is why this one gets no requests. */
  starvedBy: string | null,
  /** Whether it is in a joint configuration: a write then needs a majority of both the old and the new voters. */
  isJoint: boolean, };

export type ShardId = number;

export type Site = {
  /** Its number in the option `sites`. */
  number: number,
  /** The ids of its nodes. */
  nodes: Array<number>,
  /** The number of clients that are near it. They outlive its nodes, and no wall stops them. */
  clients: number,
  /** Their median latency in the last second; 0 without requests. */
  latencyNs: number,
  /** The extra time that a message takes to another site. */
  distanceNs: number, };

export type SleepingRange = {
  /** First key. */
  first: number,
  /** Last key, inclusive. */
  last: number,
  /** Number of shards. */
  shards: number, };

export type SnapshotKeys = {
  /** The id of its message. */
  message: number,
  /** The sending node. */
  from: number,
  /** The receiving node. */
  to: number,
  /** Its data. */
  block: KeyBlock, };

export type SplitEntry = {
  /** The version of the shard for which it was proposed. */
  version: number,
  /** The first key of the new shard. */
  key: number,
  /** The name of the new shard. */
  child: string,
  /** Each node, and the id of its replica of the new shard. */
  replicas: Array<[number, number]>, };

export type Statement = { "kind": "allDown" } | { "kind": "notWritable",
  /** The keys: first and last of each range. */
  keys: Array<[number, number]>,
  /** The reason. */
  obstacle: Obstacle,
  /** The keys that are unavailable for a different reason. */
  others: Array<[number, number]>, } | { "kind": "noClients",
  /** The node. */
  node: number, } | { "kind": "wasNotWritable",
  /** The keys: first and last of each range. */
  keys: Array<[number, number]>,
  /** The largest number of outages of one range since the last fault. */
  times: number,
  /** The duration of the longest outage. */
  longestNs: number,
  /** The current leaders of these keys, if they ended the outage; of several outages, the longest. */
  leaders: Array<number>,
  /** Whether another node led before. */
  isNewLeader: boolean,
  /** The node whose campaign in a higher term forced the leader to step down. */
  deposedBy: number | null, } | { "kind": "harmless",
  /** What has failed. */
  fault: Fault, } | { "kind": "over",
  /** What had failed. */
  fault: Fault,
  /** Whether its node still lacks entries. */
  isBehind: boolean, } | { "kind": "idle" } | { "kind": "leaders",
  /** The nodes. */
  nodes: Array<number>,
  /** The number of keys. */
  keys: number, };

export type StepCaption = {
  /** The kind of step; empty for the engine's statements and a script's own captions. */
  topic: Topic,
  /** The item in OpenRaft's documentation that its call belongs to. */
  callItem: string,
  /** Whether it belongs in the list of sentences. */
  isListed: boolean,
  /** The shard that it is about. */
  shard: number | null,
  /** The nodes that it is about; empty for all. */
  nodes: Array<number>,
  /** The client whose map it is about. */
  client: number | null,
  /** When its picture is clearest, such as while its message travels; `None` until that is known. */
  holdsNs: number | null,
  /** Whether playback stops at that moment, because the reader may want to act. */
  awaitsReader: boolean,
  /** A sentence to add if the reader may time a node out; empty for none. */
  electionHint: string,
  /** What the stage shows of its subject now. Only the headline has this, and the other steps of its instant. */
  focus: Focus | null,
  /** The name and the question of the lesson that explains it. */
  why: [string, string] | null,
  /** Where it would be false of the Raft paper or of TiKV. */
  deviation: Deviation | null,
  /** Stable name, for links. */
  id: string,
  /** The phase, from 1 to 4; 0 in a built-in scenario. */
  phase: number,
  /** One sentence for a general audience; `**…**` marks important words. */
  text: string,
  /** More details. */
  details: string,
  /** The OpenRaft call behind it. */
  call: string,
  /** TiKV's term. */
  tikv: string,
  /** When its event happened; `None` if it has not. */
  shownNs: number | null,
  /** Its content as data, if the engine derived the sentence from the current state. */
  statement: Statement | null, };

export type StopConditions = {
  /** The end of a phase. */
  atPhaseEnd: boolean,
  /** A violation, and the end of the script. */
  atFindings: boolean,
  /** Every command and major event, and every other event that the page tells in a sentence. */
  atEvents: boolean, };

export type StopReason = "targetReached" | "paused" | "phaseEnd" | "violation" | "event" | "scriptEnd";

export type StoredLog = {
  /** Its node. */
  node: NodeId,
  /** The number of entries that a snapshot has replaced. */
  purged: number,
  /** The terms of the entries after those. */
  terms: Array<number>,
  /** The last entry that it knows to be committed. */
  commit: number,
  /** Whether it votes, as far as it knows. */
  votes: boolean, };

export type StudentCopy = {
  /** A lesson with only what a student's page shows and runs. */
  text: string,
  /** Says how many variants work, and why another one does not. */
  aboutVariants: string,
  /** The line and the first words of each text of the teacher's file that it lacks. */
  leftOut: Array<[number, string]>, };

export type Submission = {
  /** Its format. */
  homework: number,
  /** Names the engine that the student's page had; empty if that is unknown. */
  engine: string,
  /** The title of the homework. */
  title: string,
  /** Whether the page has offered the right answers. */
  isPractice: boolean,
  /** The student's name or number. */
  name: string,
  /** The student's variant. */
  variant: Variant,
  /** When the student has made it, by their own clock, such as `2027-01-09 14:05:30 UTC`. */
  time: string,
  /** Every task that the student had, in their order. */
  tasks: Array<TaskWork>, };

export type TaskWork = {
  /** The [identity](crate::ArticleHomework::tasks) of the task. */
  id: string,
  /** The digest of the [text above it](crate::ArticleHomework::texts) when the work was done; empty if that is unknown. */
  text: string,
  /** Nothing, the [digits](crate::ArticleTask::digits) of the chosen answers, or an [attempt](crate::Verdict::attempt). */
  work: string,
  /** Whether the student's page has found that the attempt meets the goals. This alone earns no point. */
  isSolved: boolean, };

export type TestAssertions = {
  /** No property is violated. */
  noViolation: boolean,
  /** No shard is unavailable for longer than this. */
  maxOutageMs: number | null,
  /** No client operation fails. */
  noFailure: boolean,
  /** This operation gets a reply. It is identified by its client, and by its number among that client's operations. */
  answered: [number, number] | null,
  /** The digest is unchanged. This holds only for the build that made the recording. */
  sameDigest: boolean, };

export type Tombstone = {
  /** The replica's id. */
  id: number,
  /** Its shard. */
  shard: number,
  /** Its node. */
  node: number,
  /** The node to which a refusal is on its way. */
  refuses: number | null, };

export type Topic = "" | "add-learner" | "answer" | "applied" | "apply-split" | "balancing" | "campaign" | "caught-up" | "child-leads" | "clocks" | "commit" | "compacted" | "confirming" | "copied" | "crash" | "deposed" | "destroy" | "diverged" | "drain" | "dropped" | "ending" | "first-commit" | "half-lost" | "healed" | "held" | "hot" | "is-hot" | "is-large" | "isolated" | "joint" | "late" | "late-destroy" | "late-merge" | "late-snapshot" | "late-split" | "leader" | "leads" | "learner-given-up" | "lease-ended" | "leave-joint" | "lesson" | "load" | "located" | "logged" | "lookup" | "majority" | "merge-absorb" | "merge-cancelled" | "merge-confirm" | "merged" | "merge-decide" | "merge-freeze" | "merge-propose" | "merge-start" | "minority" | "mismatch" | "moved" | "move-requested" | "not-carried-out" | "not-resent" | "not-won" | "old-entry" | "overwritten" | "own-learners" | "own-split" | "placement-back" | "placement-down" | "pre-vote" | "promote" | "propose-split" | "refusal" | "refused" | "remove" | "repaired" | "replacing" | "request" | "resent" | "restart" | "retry" | "room" | "script-waits" | "second-snapshot" | "separated" | "silence" | "slept" | "snapshot" | "split" | "split-lost" | "split-requested" | "split-vote" | "stale-read" | "stale-route" | "start" | "stepped-down" | "stuck" | "timers" | "told-removed" | "tombstone-refuses" | "transfer" | "transfer-failed" | "transfer-requested" | "two-shards" | "vote" | "woke" | "won" | "won-back" | "write-passes" | "written";

export type Traffic = {
  /** The kind. */
  kind: MessageKind,
  /** Number of messages, including replies. */
  messages: number,
  /** Their total size. */
  bytes: number, };

export type Trouble = "down" | "paused" | "cut_off" | "unreachable" | "disk_full" | "disk_stuck" | "no_data" | "apply_stuck" | "snapshot_stuck";

export type Truth = "true" | "false" | "undecided";

export type Variant = {
  /** The seed of all runs. */
  seed: number,
  /** The variants among which the name has chosen, one in each bit. With none, the seed comes from the name alone, as in
 * the course's practice sheet. */
  among: number, };

export type Verdict = {
  /** One for each claim or goal. */
  checks: Array<Check>,
  /** The limit of the exercise that the attempt breaks; empty if there is none. */
  problem: string,
  /** What the exercise says if the attempt has gone wrong for good; otherwise empty. */
  deadEnd: string,
  /** Whether the outcome of a trial is missing. */
  needsTrial: boolean,
  /** Whether all goals are met within the limits. */
  isSolved: boolean,
  /** The reader's moves, in words. */
  moves: Array<string>,
  /** Their commands and a mark at this moment, as JSON: what a student hands in. */
  attempt: string, };

export type Versions = {
  /** The version of ShardScope. */
  shardscope: string,
  /** Names the engine, and the folder in which a published page keeps this version. */
  engine: string,
  /** The version of OpenRaft. */
  openraft: string, };

export type View = {
  /** Virtual time since the start. */
  timeNs: number,
  /** Steps taken so far. A step delivers a message or fires a timer, and includes everything that
 * follows at that instant. */
  steps: number,
  /** Sequence number of the last event in the trace; 0 before the first. */
  eventSeq: number,
  /** Digest of all events so far, 16 hexadecimal digits. */
  digest: string,
  /** The seed in decimal, as text: it can exceed the range of a JavaScript number. */
  seed: string,
  /** Exact version of the OpenRaft crate. */
  openraft: string,
  /** The progress of the four phases. */
  phase: Phase,
  /** The built-in scenario of this run; `None` for the four phases. */
  scenario: Scenario | null,
  /** The captions of the scenario or of the phases so far, oldest first. The last one is the headline. */
  captions: Array<Caption>,
  /** The key space and its heat. */
  keySpace: KeySpace,
  /** All nodes, by id. */
  nodes: Array<Node>,
  /** The shards, by range, except for those in [`sleeping_ranges`](Self::sleeping_ranges). */
  shards: Array<Shard>,
  /** Sleeping shards, by range. Only a view with many shards summarizes them here. */
  sleepingRanges: Array<SleepingRange>,
  /** All replicas, by shard, then node. A destroyed replica stays for a moment, so that the page
 * can fade it out. */
  replicas: Array<Replica>,
  /** Messages in flight, by id: at most [`MESSAGES_MAX`](Self::MESSAGES_MAX). */
  messages: Array<Message>,
  /** Number of all messages in flight. */
  messagesTotal: number,
  /** The faults of links: cut, held, slow or lossy. */
  links: Array<Link>,
  /** All clients, by id. */
  clients: Array<Client>,
  /** The log tail of each live replica, by shard, then node. */
  logs: Array<Log>,
  /** Shards × nodes, as the placement table shows them. */
  placement: Array<PlacementRow>,
  /** What placement would answer to a lookup, by range. Empty if the source does not know that. */
  placementMap: Array<Route>,
  /** What placement is doing or waiting for, in a sentence; empty if it has no work. */
  placementNote: string,
  /** Whether placement is down. */
  placementDown: boolean,
  /** The splits of hot shards that placement proposes, in a sentence each. */
  proposals: Array<string>,
  /** The active faults, by node. Of slow and lossy links, only [`links`](Self::links) tells. */
  faults: Array<ActiveFault>,
  /** The faults so far and their impact, oldest first. A long run drops the oldest faults that have ended. */
  incidents: Array<Incident>,
  /** What was sent since the start, by kind. */
  traffic: Array<Traffic>,
  /** What is stuck and why, the most important first. */
  explanations: Array<Explanation>,
  /** The results of the checkers. */
  safety: Safety, };

export type Violation = {
  /** The property's id, such as `R1`. */
  id: string,
  /** The property's name, such as `election safety`. */
  name: string,
  /** Whether it is a property of liveness. Otherwise it is one of safety. */
  isAboutProgress: boolean,
  /** What the checker found, in a sentence. */
  text: string,
  /** The event at which it was found. */
  event: EventView, };

export type WithRule = {
  /** That run. */
  recording: string,
  /** The moment at which a move has had another effect for good, or else the end. */
  atNs: number,
  /** What is different then. */
  text: string, };
