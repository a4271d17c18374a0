import {
  ActionButton,
  ActionDialog,
  actionColumn,
  callAdmin,
  Empty,
  Failure,
  Notes,
  TextField,
  useFields,
  useResponse,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type PromotionPlan, planText, runningPrimaryText } from '../shared/promotion.ts'
import { type DeletedSummary, pvcText, type VolumeSummary } from '../shared/summary.ts'

/** A folder's ID is unique only on its node. A replicated volume belongs to no single node. */
const selectorOf = ({ name, mode, nodes }: DeletedSummary) => ({
  volume: name,
  node: mode === 'local-path' ? nodes[0] : undefined,
})

function Undelete({ volume }: { volume: DeletedSummary }) {
  const original = volume.pvc && pvcText(volume)
  const [{ pvc }, field] = useFields({ pvc: original })
  const run = async () => {
    // Without a name, the node checks that the namespace is still the one that had the volume.
    const request = { ...selectorOf(volume), pvc: pvc.trim() === original ? undefined : pvc.trim() }
    return `The volume is back as ${(await callAdmin<{ pvc: string }>('volumes-undelete', request)).pvc}.`
  }
  return (
    <ActionDialog title={`Undelete ${original || volume.name}`} verb="Undelete" run={run}>
      <TextField label="PVC to create, as NAMESPACE/NAME" {...field('pvc')} />
    </ActionDialog>
  )
}

function Purge({ volume }: { volume: DeletedSummary }) {
  const name = volume.pvc ? pvcText(volume) : volume.name
  const run = () => callAdmin('volumes-purge', selectorOf(volume)).then(() => `${name} was permanently deleted.`)
  return (
    <ActionDialog title={`Purge ${name}`} verb="Purge" look="danger" typedName={name} run={run}>
      <Notes
        title="Will be permanently deleted"
        tone="bad"
        lines={volume.nodes.map((node) => `${volume.name} on ${node}`)}
      />
      <p>Backups of the volume are kept.</p>
    </ActionDialog>
  )
}

function Promote({ volume }: { volume: VolumeSummary }) {
  const request = { volume: volume.name }
  // Without a digest, the call only returns the plan.
  const { value: plan, error } = useResponse(() => callAdmin<PromotionPlan>('volumes-promote', request), [])
  const run = async () => {
    await callAdmin('volumes-promote', { ...request, to: plan!.to, digest: plan!.digest })
    return `${plan!.to} is now the primary.`
  }
  const name = pvcText(volume)
  return (
    <ActionDialog
      title={`Fail over ${name}`}
      verb="Fail over"
      look="danger"
      typedName={name}
      isReady={plan?.isPrimaryRunning === false}
      run={run}
    >
      <Failure error={error} />
      {!plan && !error && <Empty isLoading />}
      {plan?.isPrimaryRunning ? (
        <p>{runningPrimaryText(plan)}</p>
      ) : (
        <Notes lines={plan && planText(plan).split('\n')} />
      )}
    </ActionDialog>
  )
}

export const isPromotable = ({ state, copies }: VolumeSummary): boolean =>
  copies.length > 0 && (state === 'unavailable' || state === 'unknown')

export const promoteColumn = actionColumn<VolumeSummary>(
  14,
  (volume) =>
    isPromotable(volume) && (
      <ActionButton call="volumes-promote" dialog={<Promote volume={volume} />}>
        Fail over
      </ActionButton>
    ),
)

export const trashActions = actionColumn<DeletedSummary>(22, (volume) => (
  <>
    <ActionButton call="volumes-undelete" dialog={<Undelete volume={volume} />}>
      Undelete
    </ActionButton>
    <ActionButton call="volumes-purge" dialog={<Purge volume={volume} />}>
      Purge
    </ActionButton>
  </>
))
