/** Sentences from the evidence that nodes keep of crashed containers and of their own stops. */
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Cause, Evidence, FindEvidence } from '../../../operations/evidence/index.ts'
import type { QueryContext } from '../model/query-context.ts'
import { keyOf, nameOf, presentObject } from '../model/stored-object.ts'
import type { Sentence } from '../shared/kinds.ts'
import { type BoundPod, boundPods } from './bound-pods.ts'
import { dayText } from './change.ts'

const maxCrashes = 3
const maxNodes = 20

export async function evidenceSentences(context: QueryContext, key: string): Promise<Sentence[]> {
  const { findEvidence } = context
  const { resource, namespace } = nameOf(key)!
  if (!findEvidence) return []
  if (resource === 'nodes') return stopSentences(context, findEvidence, key)
  return namespace === '' ? [] : crashSentences(context, findEvidence, key)
}

/** No node is asked about a healthy pod. */
function mayHaveCrashed({ present }: BoundPod): boolean {
  const {
    conditions,
    containerStatuses = [],
    initContainerStatuses = [],
    phase,
  } = (present as Pod | undefined)?.status ?? {}
  const isWell = phase === 'Succeeded' || conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
  return !isWell || [...containerStatuses, ...initContainerStatuses].some(({ restartCount }) => restartCount > 0)
}

async function crashSentences(context: QueryContext, find: FindEvidence, key: string): Promise<Sentence[]> {
  const { resource, namespace } = nameOf(key)!
  // The pods of an earlier namespace of this name were another application's.
  const firstRevision = (await context.store.get(keyOf('namespaces', '', namespace)))?.created ?? 0
  const ownPods = (await boundPods(context, key)).filter(({ revision }) => revision >= firstRevision)
  const byNode = [...Map.groupBy(ownPods.filter(mayHaveCrashed), ({ node }) => node)]
  const asked = byNode.slice(0, maxNodes).map(async ([node, pods]) => {
    // Only a pod's own node is believed about it.
    const { evidence, unreachable } = await find({ node, podUids: pods.map(({ uid }) => uid) })
    const crashes = evidence
      .filter(({ container }) => container!.namespace === namespace)
      .map((crash) => ({ crash, pod: pods.find(({ uid }) => uid === crash.container!.podUid)! }))
    return { crashes, unreachable }
  })
  const results = await Promise.all(asked)
  // Each node's newest crash comes first, so that one node cannot hide the others.
  const ranked = results
    .flatMap(({ crashes }) => crashes.map((one, rank) => ({ ...one, rank })))
    .sort((a, b) => a.rank - b.rank || b.crash.atMs - a.crash.atMs)
  const sentences: Sentence[] = []
  for (const { crash, pod } of ranked.slice(0, maxCrashes).sort((a, b) => b.crash.atMs - a.crash.atMs)) {
    const { name, exitCode } = crash.container!
    const subject = `${resource === 'pods' ? '' : `Pod ${pod.name}: `}Container ${name}`
    const verb = crash.cause === 'oom' ? 'ran out of memory' : 'crashed'
    const gone = pod.present ? '' : ' That pod no longer exists.'
    const text = `${subject} ${verb} on ${dayText(crash.atMs)} on node ${crash.node}, with exit status ${exitCode}.${gone}`
    const mayRead = await context.rights.mayReadLog(pod.key, pod.revision)
    sentences.push(withLines(text, crash, sentences, mayRead ? undefined : 'pods/log'))
  }
  if (byNode.length > maxNodes)
    sentences.push({ text: `Only ${maxNodes} of ${byNode.length} nodes were asked for crashes: name a pod.`, depth: 0 })
  return [...sentences, ...gapSentences(results.flatMap(({ unreachable }) => unreachable))]
}

const stopTexts: Record<Cause, string> = {
  stopped: 'The agent was stopped gracefully',
  shutdown: 'The server was shut down or rebooted gracefully',
  restarted: 'The agent stopped for a planned restart',
  failed: 'The agent stopped with an error',
  crashed: 'The agent crashed',
  oom: 'The kernel killed the agent for lack of memory',
  killed: 'The agent was killed or crashed in native code',
  power: 'The server lost power, was reset or had a kernel panic',
}

async function stopSentences(
  { registry, rights, store }: QueryContext,
  find: FindEvidence,
  key: string,
): Promise<Sentence[]> {
  const node = nameOf(key)!.name
  const { evidence, unreachable } = await find({ node })
  const mayRead = await rights.mayReadLog(key, store.revision)
  const sentences: Sentence[] = []
  const ready = (presentObject(registry, key) as Node | undefined)?.status?.conditions?.find(
    ({ type }) => type === 'Ready',
  )
  const hasReported = evidence.length > 0 && evidence[0]!.restartedMs === undefined
  if (ready?.status === 'Unknown' && unreachable.includes(node) && !hasReported)
    sentences.push({ text: `The other nodes have no report of a stop that explains why ${node} is silent.`, depth: 0 })
  for (const stop of evidence) {
    const { cause, atMs, restartedMs } = stop
    const when = atMs === restartedMs ? '' : ` on ${dayText(atMs)}`
    const back = restartedMs === undefined ? '' : `, and started again on ${dayText(restartedMs)}`
    sentences.push(withLines(`${stopTexts[cause]}${when}${back}.`, stop, sentences, mayRead ? undefined : 'nodes/log'))
  }
  return [...sentences, ...gapSentences(unreachable)]
}

function withLines(fact: string, { lines }: Evidence, earlier: Sentence[], missingPermission?: string): Sentence {
  const noted = (note: string): Sentence => ({ text: `${fact} ${note}`, depth: 0 })
  if (lines?.length === 0) return { text: fact, depth: 0 }
  if (missingPermission) return noted(`To see its last lines, you need the permission "get" on ${missingPermission}.`)
  if (!lines) return noted('Its last lines are only on the encrypted disk of its node.')
  if (Bun.deepEquals(earlier.findLast((one) => one.lines)?.lines, lines)) return noted('Its last lines were the same.')
  return { ...noted('Its last lines:'), lines }
}

function gapSentences(unreachable: string[]): Sentence[] {
  const names = [...new Set(unreachable)].sort().join(', ')
  return names === '' ? [] : [{ text: `Crashes may be missing here, because ${names} could not be asked.`, depth: 0 }]
}
