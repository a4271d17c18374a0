import {
  Badge,
  Card,
  type Column,
  Failure,
  type FeatureView,
  Heading,
  requestApi,
  Table,
  useResponse,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type KeyStatus, keyReportGroup, phaseTexts, reasonTexts } from '../shared/key-status.ts'

type Row = KeyStatus['nodes'][number] & { key: string }

const tones = { current: 'good', behind: 'warn', quarantined: 'bad' } as const

const columns: Column<Row>[] = [
  { title: 'Node', width: 30, value: ({ name }) => name },
  {
    title: 'Keys',
    width: 20,
    value: ({ state }) => state,
    show: ({ state }) => <Badge tone={tones[state]}>{state}</Badge>,
  },
  { title: 'Reason', width: 40, value: ({ reason }) => (reason ? reasonTexts[reason] : ''), isMinor: true },
]

async function requestStatus(): Promise<KeyStatus> {
  const body = { apiVersion: `${keyReportGroup}/v1`, kind: 'KeyReport' }
  return (await requestApi<{ status: KeyStatus }>(`/apis/${keyReportGroup}/v1/keyreports`, { body })).status
}

function Summary({ active, created, hasRecoveryKey, encryptsSecrets, rotation, oldKeyUsers, manualSteps }: KeyStatus) {
  return (
    <>
      <Card title={`Key set ${active}`}>
        <p>
          Created on {created.slice(0, 10)}. The cluster has {hasRecoveryKey ? 'a' : 'no'} recovery key.
        </p>
        {encryptsSecrets ? (
          <p>Secrets are encrypted at rest.</p>
        ) : (
          <p>
            Secrets are not encrypted at rest. To encrypt them, run <code>skein secrets encrypt</code> on a node.
          </p>
        )}
        {rotation && <p>Last rotation: {phaseTexts[rotation.phase]}.</p>}
        {oldKeyUsers.length > 0 && <p>These clients still use the old keys: {oldKeyUsers.join(', ')}</p>}
        <p>
          To replace the keys, run <code>skein keys rotate</code> on a node.
        </p>
      </Card>
      {manualSteps.length > 0 && (
        <Card title="Steps after the break-in">
          <ol>
            {manualSteps.map(({ code, text, items }) => (
              <li key={code}>
                {text}
                {items.length > 0 && <p>{items.join(', ')}</p>}
              </li>
            ))}
          </ol>
        </Card>
      )}
    </>
  )
}

function Keys() {
  const { value, error } = useResponse(requestStatus, [])
  const rows = (value?.nodes ?? []).map((node) => ({ ...node, key: node.name }))
  return (
    <>
      <Heading title="Keys" />
      <Failure error={error} />
      {value && <Summary {...value} />}
      <Table<Row> label="Nodes" items={rows} columns={columns} isLoading={!value && !error} />
    </>
  )
}

export const view: FeatureView = {
  page: {
    title: 'Keys',
    icon: 'M3 12a4 4 0 1 0 8 0a4 4 0 1 0-8 0M11 12h10v4M17 12v3',
    section: 'security',
    needs: () => ({ verb: 'create', group: keyReportGroup, resource: 'keyreports' }),
    Component: Keys,
  },
}
