import type { ApiObject } from '../../../../../../api/object/object.ts'
import { type Selection, useCollection } from '../cluster/collection.ts'
import { type Kind, pods, servedKinds, workloadKinds } from '../cluster/kinds.ts'
import { isOwnedBy, podSelectionOf, type Subject } from '../cluster/subject.ts'
import { useLive } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { Card } from '../widget/layout.tsx'
import { ServerTable } from '../widget/server-table.tsx'

/** The API cannot be asked for an object's children, so the kinds that it is likely to own are looked through. */
const ownedByBuiltIn = new Map([
  ['deployments.apps', ['replicasets.apps']],
  ['statefulsets.apps', ['persistentvolumeclaims']],
  ['cronjobs.batch', ['jobs.batch']],
  ['services', ['endpointslices.discovery.k8s.io']],
  ['replicationcontrollers', ['pods']],
  ['pods', ['persistentvolumeclaims', 'resourceclaims.resource.k8s.io']],
])
const ownedByOthers = [
  ...workloadKinds.map(({ id }) => id),
  'pods',
  'services',
  'configmaps',
  'secrets',
  'persistentvolumeclaims',
]
const maxKinds = 20

function ownedKinds(owner: Kind, served: Kind[]): Kind[] {
  const isBuiltIn = !owner.group.includes('.') || owner.group.endsWith('.k8s.io')
  if (isBuiltIn) return served.filter(({ id }) => ownedByBuiltIn.get(owner.id)?.includes(id))
  return served.filter(({ id, group }) => ownedByOthers.includes(id) || group.endsWith(owner.group)).slice(0, maxKinds)
}

function Found({ kind, selection, owner }: { kind: Kind; selection: Selection; owner?: ApiObject }) {
  const list = useCollection(kind, { ...selection, asTable: true })
  const rows = owner ? list.rows.filter(({ object }) => isOwnedBy(owner, object)) : list.rows
  return owner && rows.length === 0 ? null : (
    <Card title={owner ? texts.object.owns(kind.kind) : texts.oftenUsed.pods}>
      <ServerTable kind={kind} list={{ ...list, rows }} withNamespace={!selection.namespace} />
    </Card>
  )
}

export function Children(subject: Subject) {
  const { kind, object } = subject
  const selection = kind.id !== pods.id && podSelectionOf(subject)
  return (
    <>
      {selection && <Found kind={pods} selection={selection} />}
      {ownedKinds(kind, useLive(servedKinds)).map((owned) => (
        <Found key={owned.id} kind={owned} selection={{ namespace: object.metadata.namespace }} owner={object} />
      ))}
    </>
  )
}
