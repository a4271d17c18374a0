/** Causes that lie in other objects: a workload's pods, and what a pod needs. Only objects that the user may read are used. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { parseKey } from '../../../../../api/resource/cache/key.ts'
import type { Node, Pod, PodSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { QueryContext } from '../model/query-context.ts'
import { controllerOf, keyOf, keyOfOwner, presentObject } from '../model/stored-object.ts'
import type { Sentence } from '../shared/kinds.ts'
import { changeText, dayText, objectChangesOf } from './change.ts'
import { podProblems } from './problem.ts'
import { problemSentence } from './setting.ts'

/** A workload's pods mostly fail in the same way. */
const maxExplainedPods = 3
export const maxOwnerDepth = 3
const maxMissing = 10

const mayRead = ({ rights, store }: QueryContext, key: string): Promise<boolean> => rights.mayRead(key, store.revision)

/** The problems of the pods that this object controls, directly or through others. Each is told once. */
export async function podSentences(context: QueryContext, owner: ApiObject): Promise<Sentence[]> {
  const { namespace } = owner.metadata
  if (!namespace) return []
  const sentences: Sentence[] = []
  const seen = new Set<string>()
  let explained = 0
  for (const { key, object } of [
    ...context.registry.cache.of(parseKey(keyOf('pods', namespace, '-'))!.prefix).list(namespace),
  ]) {
    if (!isControlledBy(context, object, owner) || !(await mayRead(context, key))) continue
    const own = await dependencySentences(context, object as unknown as Pod)
    for (const problem of podProblems(object as unknown as Pod))
      own.push(await problemSentence(context, key, object, problem))
    for (const sentence of own.filter(({ text }) => !seen.has(text))) {
      seen.add(sentence.text)
      sentences.push(
        sentence.depth > 0 ? sentence : { ...sentence, text: `Pod ${object.metadata.name}: ${sentence.text}` },
      )
    }
    if (own.length > 0 && ++explained === maxExplainedPods) break
  }
  return sentences
}

function isControlledBy({ registry }: QueryContext, pod: ApiObject, { metadata }: ApiObject): boolean {
  let reference = controllerOf(pod)
  for (let depth = 0; reference && depth < maxOwnerDepth; depth++) {
    if (reference.uid === metadata.uid) return true
    const key = keyOfOwner(registry, metadata.namespace!, reference)
    reference = key === undefined ? undefined : controllerOf(presentObject(registry, key))
  }
  return false
}

/** A node that is not ready, and the missing objects that keep a pod from starting. */
export async function dependencySentences(context: QueryContext, { metadata, spec, status }: Pod): Promise<Sentence[]> {
  if (!spec || status?.phase === 'Succeeded' || status?.phase === 'Failed') return []
  const sentences = spec.nodeName ? await nodeSentences(context, spec.nodeName) : []
  if (status?.phase === 'Running' && !status.containerStatuses?.some(({ state }) => state?.waiting)) return sentences
  const missing = [...requiredObjects(spec, metadata!.namespace!)].filter(
    ([key]) => !presentObject(context.registry, key),
  )
  for (const [key, called] of missing.slice(0, maxMissing)) {
    if (!(await mayRead(context, key))) continue
    sentences.push({ text: `It needs ${called}, which does not exist.`, depth: 0 })
    const last = (await objectChangesOf(context, key, context.store.revision + 1).next()).value
    if (last?.verb === 'deleted')
      sentences.push({ text: await changeText(context, last), depth: 1, revision: last.operation.revision })
  }
  return sentences
}

async function nodeSentences(context: QueryContext, name: string): Promise<Sentence[]> {
  const key = keyOf('nodes', '', name)
  const ready = (presentObject(context.registry, key) as Node | undefined)?.status?.conditions?.find(
    ({ type }) => type === 'Ready',
  )
  if (!ready || ready.status === 'True' || !(await mayRead(context, key))) return []
  const state = ready.status === 'Unknown' ? 'has not been heard from' : 'has not been ready'
  const since = ready.lastTransitionTime ? ` since ${dayText(Date.parse(ready.lastTransitionTime))}` : ''
  return [{ text: `Its node ${name} ${state}${since}.`, depth: 0 }]
}

/** Maps each key to a name such as `ConfigMap site`. */
function requiredObjects(
  { volumes = [], initContainers = [], containers }: PodSpec,
  namespace: string,
): Map<string, string> {
  const required = new Map<string, string>()
  const add = (kind: string, { name, optional }: { name?: string; optional?: boolean } = {}): void => {
    if (name && !optional && !name.includes('/'))
      required.set(keyOf(`${kind.toLowerCase()}s`, namespace, name), `${kind} ${name}`)
  }
  for (const { configMap, secret, persistentVolumeClaim, projected } of volumes) {
    add('PersistentVolumeClaim', { name: persistentVolumeClaim?.claimName })
    for (const source of [
      { configMap, secret: { ...secret, name: secret?.secretName } },
      ...(projected?.sources ?? []),
    ]) {
      add('ConfigMap', source.configMap)
      add('Secret', source.secret)
    }
  }
  for (const { env = [], envFrom = [] } of [...initContainers, ...containers]) {
    const keys = env.map(({ valueFrom }) => ({
      configMapRef: valueFrom?.configMapKeyRef,
      secretRef: valueFrom?.secretKeyRef,
    }))
    for (const { configMapRef, secretRef } of [...envFrom, ...keys]) {
      add('ConfigMap', configMapRef)
      add('Secret', secretRef)
    }
  }
  return required
}

/** The other namespaces that have an object of this kind and name. */
export async function otherNamespaces(context: QueryContext, key: string): Promise<string[]> {
  const { prefix, name } = parseKey(key) ?? {}
  if (!prefix) return []
  const found: string[] = []
  for (const other of [...context.registry.cache.of(prefix).list(undefined)]) {
    const { namespace, name: otherName } = parseKey(other.key)!
    if (otherName === name && other.key !== key && (await mayRead(context, other.key))) found.push(namespace)
  }
  return found
}
