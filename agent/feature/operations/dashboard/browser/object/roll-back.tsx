import { useState } from 'preact/hooks'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import type { PodTemplateSpec } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { podSpecOf } from '../../model/workload.ts'
import { useCollection } from '../cluster/collection.ts'
import { deployments, pathOf, replicaSets, revisions } from '../cluster/kinds.ts'
import { patch } from '../cluster/request.ts'
import { type Action, framed, isOwnedBy, podSelectionOf, type Subject } from '../cluster/subject.ts'
import { texts } from '../text/texts.ts'
import { Confirm } from '../widget/dialog.tsx'
import { Age } from '../widget/indicators.tsx'
import { Empty, Failure } from '../widget/layout.tsx'

const numberOf = ({ revision, metadata }: ApiObject) =>
  Number(revision ?? metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0)

const imagesOf = (revision: ApiObject) => podSpecOf(revision.data ?? revision)?.containers?.map(({ image }) => image)

/** As kubectl rollout undo: a ReplicaSet has the template, a ControllerRevision the patch that brings it back. */
async function goBack({ kind, object }: Subject, revision: ApiObject): Promise<unknown> {
  if (object.spec?.paused) throw new Error(texts.actions.paused)
  const path = pathOf(kind, object.metadata)
  if (kind.id !== deployments.id) return patch(path, revision.data, 'strategic-merge')
  const template = revision.spec!.template as PodTemplateSpec
  const { 'pod-template-hash': _, ...labels } = template.metadata?.labels ?? {}
  const value = { ...template, metadata: { ...template.metadata, labels } }
  return patch(path, [{ op: 'replace', path: '/spec/template', value }], 'json')
}

export function RollBack(deed: Action) {
  const { rows, isLoading, error } = useCollection(
    deed.kind.id === deployments.id ? replicaSets : revisions,
    podSelectionOf(deed),
  )
  const [, ...earlier] = rows
    .map(({ object }) => object)
    .filter((revision) => isOwnedBy(deed.object, revision))
    .sort((a, b) => numberOf(b) - numberOf(a))
  const [uid, choose] = useState<string>()
  const chosen = uid ? earlier.find(({ metadata }) => metadata.uid === uid) : earlier[0]
  return (
    <Confirm {...framed('rollBack', deed, chosen && (() => goBack(deed, chosen)))}>
      <Failure error={error} />
      {earlier.length === 0 && <Empty isLoading={isLoading}>{texts.actions.noRevision}</Empty>}
      {earlier.map((revision) => (
        <label key={revision.metadata.uid} class="check">
          <input
            type="radio"
            name="revision"
            checked={revision === chosen}
            onChange={() => choose(revision.metadata.uid)}
          />
          <b>{texts.actions.revision(numberOf(revision))}</b>
          {imagesOf(revision)?.join(', ')}
          <span class="muted last">
            <Age time={revision.metadata.creationTimestamp} />
          </span>
        </label>
      ))}
    </Confirm>
  )
}
