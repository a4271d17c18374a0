export interface Edit {
  /** Relative to the repository. */
  file: string
  /** Occurs exactly once in the file. */
  from: string
  to: string
}

/** A safeguard removed from the source. The simulator must notice. */
export interface Mutation extends Edit {
  name: string
  /** The invariant that must be violated. */
  violates: string
  /** The search starts here, and stays with this seed's scenario. */
  seed: number
}

const watch = 'agent/feature/sites/failover/neighbour-watch.ts'
const merge = 'agent/feature/sites/autonomy/merge'
const control = 'agent/control/controller'

// biome-ignore format: a table
export const mutations: Mutation[] = [
  { name: 'a host that responds to ARP is reported', violates: 'a cut starts and stops no container', seed: 0,
    file: watch, from: 'hasResponded || ', to: '' },
  { name: 'a node judges without a witness', violates: 'a node without a cable changes nothing', seed: 5,
    file: watch, from: 'if (hasWitness)\n', to: 'if (true)\n' },
  { name: 'a node judges right after its boot', violates: 'a blackout moves no pod', seed: 4,
    file: watch, from: 'uptimeMs < bootMs', to: 'false' },
  { name: 'unconfirmed evictions count', violates: 'an unconfirmed eviction does not count', seed: 6,
    file: `${merge}/pods.ts`, from: '!isEviction || ', to: 'true || ' },
  { name: 'unbound pods stay in the base', violates: 'a cut doubles no replica', seed: 1633,
    file: `${merge}/replay.ts`, from: '!isUnboundPod(entry)', to: 'true' },
  { name: "a branch starts main's pending replicas", violates: 'a cut doubles no replica', seed: 1,
    file: `${merge}/replay.ts`, from: 'reserveMainShare(state)', to: '' },
  { name: "a returning disk's journals are ignored", violates: 'no write is lost', seed: 10,
    file: 'mesh/branch/storage.ts', from: 'await this.#loadJournal(name)', to: 'continue' },
  { name: 'a write is acknowledged before it is synced', violates: 'no write is lost', seed: 10,
    file: 'mesh/branch/writer.ts', from: 'await storage.append(', to: 'void ((journal) => storage.append(journal).catch(() => {}))(' },
  { name: 'a restarted node forgets its last opening', violates: 'revisions only rise', seed: 10,
    file: 'mesh/branch/storage.ts', from: 'this.#lastStart = header.start', to: 'continue' },
  { name: 'a stalled merge is not given up', violates: 'a cut-off site opens a branch', seed: 3,
    file: 'mesh/branch/merge-attempt.ts', from: '++idleSeconds', to: 'idleSeconds' },
  { name: 'an interrupted merge ignores its marks', violates: 'no write arrives twice', seed: 10,
    file: `${merge}/merge.ts`, from: 'isPending(record, main.markAt))', to: '!task.isTried || isPending(record, main.markAt)); task.isTried = true' },
  { name: 'main evicts from cut-off nodes', violates: 'a cut starts and stops no container', seed: 0,
    file: `${control}/node/eviction-plan.ts`, from: "isAutonomous && verdict === 'cut-off'", to: 'false' },
  { name: 'controllers act on a part of a merge', violates: 'controllers see whole merges', seed: 115,
    file: `${control}-runtime/controller.ts`, from: 'informer.isBehind', to: 'false' },
  { name: 'no pod is away', violates: "a branch leaves other sites' pods", seed: 2,
    file: `${control}-runtime/away-pods.ts`, from: "=== 'cut-off'", to: '&& false' },
  { name: 'a merge is not authorized', violates: 'forbidden changes are held', seed: 7,
    file: `${merge}/checks.ts`, from: 'authorizer.authorize(request).allowed', to: 'true' },
  { name: "a forbidden change's pods are adopted", violates: 'forbidden changes are held', seed: 7,
    file: `${merge}/pods.ts`, from: 'binding.revision >= forbiddenFrom', to: 'false' },
  { name: "a later merge adopts a forbidden change's pods", violates: 'forbidden changes are held', seed: 167,
    file: `${merge}/pods.ts`, from: '!hasKnownOrigin(binding.replicaSet, merge)', to: 'false' },
  { name: "a removed node's journal is merged", violates: 'forbidden changes are held', seed: 7,
    file: `${merge}/checks.ts`, from: '!isMember(primary)', to: 'false' },
  { name: 'conflicting fields are not held', violates: 'no write is lost', seed: 10,
    file: `${merge}/site-change.ts`, from: 'conflicts.length > 0', to: 'false' },
  { name: 'a change is merged into a recreated object', violates: 'a write stays with its object', seed: 10,
    file: `${merge}/site-change.ts`, from: 'current.metadata.uid !== before.metadata.uid', to: 'false' },
]
