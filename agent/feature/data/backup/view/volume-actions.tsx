import { sizeText } from '../../../../../api/schema/size-text.ts'
import {
  ActionDialog,
  Check,
  callAdmin,
  Empty,
  Failure,
  momentText,
  Notes,
  type RunningAction,
  SelectField,
  TextField,
  useAdmin,
  useFields,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { TransferUpdate, VolumeBackups } from '../shared/responses.ts'

/** Shows the progress. Rejects if a volume failed, which the call reports as an item. */
async function transfer(call: 'volume-backup' | 'volume-restore', request: object, { signal, report }: RunningAction) {
  const problems: string[] = []
  let outcomes = 0
  const onItem = ({ progress, outcome }: TransferUpdate) => {
    if (progress) {
      const { claim, step, doneBytes = 0, totalBytes } = progress
      report(`${claim}: ${step}${totalBytes ? `, ${sizeText(doneBytes)} of ${sizeText(totalBytes)}` : ''}`)
    }
    if (!outcome) return
    outcomes++
    const { claim, destination, problem, backup } = outcome
    if (problem) problems.push([claim, destination, problem].filter(Boolean).join(': '))
    else if (call === 'volume-backup' && backup?.consistency === 'inconsistent')
      problems.push(`${claim}: the backup is inconsistent`)
  }
  await callAdmin(call, request, { signal, onItem })
  if (problems.length > 0) throw new Error(problems.join('; '))
  if (outcomes === 0) throw new Error('Nothing was done, because all volumes are excluded from backups.')
}

export function BackUp({ claim }: { claim?: string }) {
  const run = (action: RunningAction) =>
    transfer('volume-backup', { claim }, action).then(() => 'The backup is complete.')
  return (
    <ActionDialog title={`Back up ${claim ?? 'all volumes'}`} verb="Back up" run={run}>
      <p>Pods that write to a volume are frozen briefly. Keep this dialog open until the backup is complete.</p>
    </ActionDialog>
  )
}

export function Restore({ claim, exists }: { claim: string; exists: boolean }) {
  const [namespace, name = ''] = claim.split('/')
  const { value, error, isLoading } = useAdmin<VolumeBackups>('volume-backup-list', { claim })
  const backups = value?.backups ?? []
  const newest = backups.find(({ consistency }) => consistency !== 'inconsistent') ?? backups[0]
  const [{ id, to, isInPlace }, field] = useFields({
    id: newest?.id ?? '',
    to: exists ? `${name}-restored` : name,
    isInPlace: false,
  })
  const run = async (action: RunningAction) => {
    await transfer('volume-restore', { claim, id, to: isInPlace ? undefined : to.trim() }, action)
    return `The backup was restored into ${namespace}/${isInPlace ? name : to.trim()}.`
  }
  const options = backups.map(({ id, time, sizeBytes, consistency, destination }): [string, string] => [
    id,
    [momentText(time), sizeText(sizeBytes), consistency, destination].join(' · '),
  ])
  return (
    <ActionDialog title={`Restore ${claim}`} verb="Restore" isReady={id !== ''} run={run}>
      <p>
        The data is restored onto a node of the volume's own site. Existing data is never overwritten. Keep this dialog
        open until the restore is complete.
      </p>
      <Failure error={error} />
      <Notes lines={value?.problems} />
      {!newest && !error && <Empty isLoading={isLoading}>No backup was found.</Empty>}
      {newest && <SelectField label="Backup" options={options} {...field('id')} />}
      {newest && exists && (
        <Check label="The volume is lost: restore it under its existing PVC" {...field('isInPlace')} />
      )}
      {newest && !isInPlace && <TextField label="Name of the new PVC" {...field('to')} />}
    </ActionDialog>
  )
}
