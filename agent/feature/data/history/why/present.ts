/** The first part of an explanation: the object's present state, its causes, and what to do. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { shortened } from '../../../../../api/object/short-text.ts'
import { objectKey } from '../../../../../api/resource/cache/key.ts'
import { withNeeds } from '../../../operations/cluster-health/index.ts'
import type { QueryContext } from '../model/query-context.ts'
import { keyOf, nameOf } from '../model/stored-object.ts'
import type { Sentence } from '../shared/kinds.ts'
import { changeText, objectChangesOf } from './change.ts'
import { withLiveFacts } from './live-facts.ts'
import { objectFacts, objectIn } from './object-facts.ts'
import { problemSentence } from './setting.ts'
import { explainState } from './state/explain.ts'
import type { Finding, ObjectFacts } from './state/facts.ts'
import { actionsOf, maxListed } from './state/finding.ts'

const maxSentences = 50
const maxTextLength = 1000

const withStop = (text: string): string => `${shortened(text.trim(), maxTextLength).replace(/\.$/, '')}.`

export async function presentSentences(context: QueryContext, key: string): Promise<Sentence[]> {
  const { node, registry } = context
  const { resource, namespace, name } = nameOf(key)!
  const branch = node?.branchView()
  const view = branch ?? registry.view()
  const object = objectIn(view, key)
  if (!object) {
    const isDeleted = objectIn(registry.view(), key) !== undefined
    return isDeleted ? [{ text: 'It was deleted in this cut-off site.', depth: 0, part: 'state', level: 0 }] : []
  }
  const objects = (): Promise<ObjectFacts> => objectFacts(context, view, resource === 'namespaces' ? name : namespace)
  const { findings, own } = await withLiveFacts(context, objects, (facts) => {
    const findings = explainState(facts, resource, object)
    return { findings, own: node && findings.length > 0 ? facts.report(node.name) : undefined }
  })
  if (branch || (typeof own === 'object' && own.quorum?.hasQuorum === false))
    findings.push({
      text: branch
        ? 'This is the view of a cut-off site. Its changes appear in the history after it has reconnected'
        : 'The server that responded has no quorum, so this state may be out of date',
    })
  const sentences: Sentence[] = []
  const add = async (finding: Finding, level: number): Promise<void> => {
    if (sentences.length >= maxSentences) return
    for (const [below, sentence] of (await withHistory(context, namespace, finding)).entries())
      sentences.push({ ...sentence, depth: Math.min(level + below, 1), part: 'state', level: level + below })
    for (const cause of finding.causes ?? []) await add(cause, level + 1)
  }
  for (const finding of findings) await add(finding, 0)
  const isRoot = context.rights.user.groups?.includes('system:masters')
  for (const action of [...new Set(findings.flatMap(actionsOf))].slice(0, maxListed))
    sentences.push({ text: `What to do: ${withStop(isRoot ? action : withNeeds(action))}`, depth: 0, part: 'action' })
  return sentences
}

/** The finding's sentence, followed by the deletion that caused it, if any. */
async function withHistory(
  context: QueryContext,
  namespace: string,
  { text, setting, missing }: Finding,
): Promise<Omit<Sentence, 'depth'>[]> {
  if (setting) {
    const { pod } = setting
    return [
      await problemSentence(context, keyOf('pods', namespace, pod.metadata!.name!), pod as unknown as ApiObject, {
        text,
        setting,
      }),
    ]
  }
  const own = { text: withStop(text) }
  if (!missing) return [own]
  const key = objectKey(missing.ref, missing.ref.namespaced ? namespace : '', missing.name)
  const last = (await objectChangesOf(context, key, context.store.revision + 1).next()).value
  return last?.verb === 'deleted'
    ? [own, { text: await changeText(context, last), revision: last.operation.revision }]
    : [own]
}
