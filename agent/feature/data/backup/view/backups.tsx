import { sizeText } from '../../../../../api/schema/size-text.ts'
import {
  ActionButton,
  ActionDialog,
  actionColumn,
  Button,
  Card,
  Check,
  type Column,
  callAdmin,
  closeDialog,
  Dialog,
  Failure,
  Heading,
  linkTo,
  momentText,
  Notes,
  RefreshButton,
  Table,
  TextField,
  useAdmin,
  useAllowed,
  useFields,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { Listed, Listing } from '../shared/snapshots.ts'
import { NamespaceVolumes, Volumes } from './volumes.tsx'

interface Schedule {
  every: string
  keep: string
}

const columns: Column<Listed>[] = [
  { title: 'Taken', width: 28, value: ({ taken }) => taken, show: ({ taken }) => momentText(taken) },
  {
    title: 'Size',
    width: 10,
    value: ({ sizeBytes }) => sizeBytes,
    show: ({ sizeBytes }) => sizeText(sizeBytes),
    isMinor: true,
  },
  {
    title: 'Stored on',
    width: 44,
    value: ({ nodes, destinations }) => [...nodes, ...destinations].join(', '),
    isMinor: true,
  },
  actionColumn(19, (snapshot) => <ActionButton dialog={<RestoreSteps {...snapshot} />}>How to restore</ActionButton>),
]

function RestoreSteps({ name, nodes, destinations }: Listed) {
  return (
    <Dialog title="Restore the cluster" close={closeDialog}>
      <div class="stack">
        <p>
          To return objects or a namespace to an earlier state, use the <a href={linkTo('history')}>history</a>. A
          backup rebuilds a lost cluster on a fresh server.
        </p>
        <p>
          1. Copy the recovery key and this backup to that server. The backup is on{' '}
          {[...nodes, ...destinations].join(', ')}.
        </p>
        <p>2. Run these commands there as root.</p>
        <pre class="code">{`skein backup restore ${name} --recovery-key-file /root/skein-recovery-key\nskein install`}</pre>
        <p>3. Join the other servers again.</p>
        <div class="row end">
          <Button act={closeDialog}>Close</Button>
        </div>
      </div>
    </Dialog>
  )
}

function ChangeSchedule(current: Schedule & { withVolumes: boolean }) {
  const [{ every, keep, withVolumes }, field] = useFields(current)
  const run = async () => {
    await callAdmin('snapshot-schedule', { every: every.trim(), keep: keep.trim() })
    if (withVolumes !== current.withVolumes) await callAdmin('volume-backup-schedule', { enabled: String(withVolumes) })
    return 'The schedule was saved.'
  }
  const keepsFewer = Number(keep) > 0 && Number(keep) < Number(current.keep)
  return (
    <ActionDialog title="Change the schedule" verb="Save" run={run}>
      <TextField label="Interval, such as 6h, 1d or never" {...field('every')} />
      <TextField label="Backups to keep" {...field('keep')} />
      <Check label="Back up volumes with each cluster backup" {...field('withVolumes')} />
      <Notes lines={keepsFewer ? [`Backups beyond the newest ${keep} will be deleted as new ones are taken.`] : []} />
    </ActionDialog>
  )
}

const take = (
  <ActionDialog
    title="Take a backup"
    verb="Take"
    run={() => callAdmin('snapshot-take').then(() => 'The backup was taken.')}
  >
    <p>The backup counts towards the number that is kept, so the oldest backup may be deleted.</p>
  </ActionDialog>
)

const verify = (
  <ActionDialog
    title="Verify the newest backup"
    verb="Verify"
    run={() => callAdmin('snapshot-check').then(() => 'The trial restore succeeded.')}
  >
    <p>The backup is restored on trial and compared with the running cluster. The cluster is not changed.</p>
  </ActionDialog>
)

function Snapshots() {
  const { value, error, isLoading } = useAdmin<Listing>('snapshot-list')
  const schedule = useAdmin<Schedule>('snapshot-schedule').value
  const ofVolumes = useAdmin<{ enabled?: boolean }>('volume-backup-schedule').value
  if (!value && !error && !isLoading) return null
  const withVolumes = ofVolumes?.enabled === true
  const actions = (
    <>
      {schedule && ofVolumes && (
        <ActionButton call="snapshot-schedule" dialog={<ChangeSchedule {...schedule} withVolumes={withVolumes} />}>
          Schedule
        </ActionButton>
      )}
      <ActionButton call="snapshot-check" dialog={verify}>
        Verify
      </ActionButton>
      <ActionButton call="snapshot-take" dialog={take}>
        Take a backup
      </ActionButton>
    </>
  )
  return (
    <Card title="Cluster backups" actions={actions}>
      {schedule && (
        <p>
          {schedule.every === 'never' ? 'Automatic backups are off' : `A backup is taken every ${schedule.every}`}, and
          the newest {schedule.keep} are kept.
          {ofVolumes && ` Volumes are ${withVolumes ? '' : 'not '}backed up with each cluster backup.`}
        </p>
      )}
      <Failure error={error} />
      <Notes lines={value?.problems} />
      <Table<Listed & { key: string }>
        label="Snapshots"
        items={value?.snapshots.map((snapshot) => ({ ...snapshot, key: snapshot.name })) ?? []}
        empty="There is no backup yet."
        {...{ columns, isLoading }}
      />
    </Card>
  )
}

export function Backups() {
  const seesAll = useAllowed({ verb: 'list', resource: 'persistentvolumes' })
  return (
    <>
      <Heading title="Backups">
        <RefreshButton />
      </Heading>
      <Snapshots />
      {seesAll && <Volumes />}
      {seesAll === false && <NamespaceVolumes />}
    </>
  )
}
