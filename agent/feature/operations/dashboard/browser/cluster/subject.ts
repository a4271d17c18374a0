import type { ApiObject } from '../../../../../../api/object/object.ts'
import { selectorText } from '../../../../../../api/object/selector-text.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { texts } from '../text/texts.ts'
import { fieldIs, type Selection, useCollection } from './collection.ts'
import { isAmong, type Kind, nodes, pods, replicaSets, services, workloadKinds } from './kinds.ts'

/** The object that a view is about. */
export interface Subject {
  kind: Kind
  object: ApiObject
}

export type Action = Subject & { close(): void }
export type ActionName = keyof typeof texts.deeds

/** The props of the dialog that confirms `act`. */
export function framed(name: ActionName, { object, close }: Action, act?: () => Promise<unknown>) {
  const { verb, done } = texts.deeds[name]
  const named = object.metadata.name!
  return { title: texts.actions.title(verb, named), verb, close, act: act && (() => act().then(() => done(named))) }
}

/** Which pods belong to it; undefined where none can. */
export function podSelectionOf({ kind, object: { metadata, spec } }: Subject): Selection | undefined {
  const { namespace, name } = metadata
  if (kind.id === pods.id) return { namespace, fieldSelector: fieldIs('metadata.name', name) }
  if (kind.id === nodes.id) return { fieldSelector: fieldIs('spec.nodeName', name) }
  if (kind.id === 'namespaces') return { namespace: name }
  if (!isAmong([...workloadKinds, replicaSets, services], kind) || Object.keys(spec?.selector ?? {}).length === 0)
    return
  return { namespace, labelSelector: selectorText(spec!.selector as Record<string, string>) }
}

export function usePodsOf(subject: Subject) {
  const list = useCollection(pods, podSelectionOf(subject))
  return { ...list, pods: list.rows.map(({ object }) => object as ApiObject & Pod) }
}

export const isRunning = ({ status, metadata }: Pod): boolean =>
  status?.phase === 'Running' && !metadata?.deletionTimestamp

export const isOwnedBy = (owner: ApiObject, { metadata }: ApiObject): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) ?? false

export const containerStatusesOf = ({ status }: Pod) => [
  ...(status?.containerStatuses ?? []),
  ...(status?.initContainerStatuses ?? []),
  ...(status?.ephemeralContainerStatuses ?? []),
]
