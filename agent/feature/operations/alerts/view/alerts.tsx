import {
  ActionButton,
  ActionDialog,
  Badge,
  Card,
  callAdmin,
  Empty,
  Failure,
  Heading,
  type MeshWarning,
  Notes,
  RefreshButton,
  useMesh,
} from '../../dashboard/browser/view-api.ts'
import { Receivers } from './receivers.tsx'

function Acknowledge({ warning: { code, subject, nodes, text, acknowledged } }: { warning: MeshWarning }) {
  const call = acknowledged ? 'warning-unacknowledge' : 'warning-acknowledge'
  const verb = acknowledged ? 'Unacknowledge' : 'Acknowledge'
  // Several nodes report only a warning that is about the whole cluster.
  const selector = { code, subject, node: nodes.length === 1 ? nodes[0] : undefined }
  const run = () =>
    callAdmin(call, selector).then(() => `The warning is ${acknowledged ? 'no longer ' : ''}acknowledged.`)
  const dialog = (
    <ActionDialog title={`${verb} ${code}`} {...{ verb, run }}>
      <Notes tone="quiet" lines={[text]} />
      <p>
        {acknowledged
          ? 'The warning will count as a problem again.'
          : 'The warning stays listed, but causes no alerts.'}
      </p>
    </ActionDialog>
  )
  return <ActionButton {...{ call, dialog }}>{verb}</ActionButton>
}

const toneOf = ({ acknowledged, severity }: MeshWarning) =>
  acknowledged ? 'quiet' : severity === 'critical' ? 'bad' : 'warn'
const labels = { bad: 'Critical', warn: 'Warning', quiet: 'Acknowledged' }

export function Alerts() {
  const { view, error } = useMesh()
  const warnings = Object.keys(labels).flatMap((tone) => view?.warnings.filter((one) => toneOf(one) === tone) ?? [])
  return (
    <>
      <Heading title="Alerts">
        <RefreshButton />
      </Heading>
      <Failure error={error} />
      <Receivers />
      <Card title="Active warnings">
        {warnings.length === 0 && !error && <Empty isLoading={!view}>No warning is active.</Empty>}
        <ul class="list">
          {warnings.map((warning) => (
            <li key={warning.key}>
              <div class="row">
                <Badge tone={toneOf(warning)}>{labels[toneOf(warning)]}</Badge>
                <b>{warning.code}</b>
                <span class="muted">{warning.nodes.join(', ')}</span>
                <span class="last">{warning.code && <Acknowledge warning={warning} />}</span>
              </div>
              <p>{warning.text}</p>
              <p class="muted">{warning.remedy}</p>
            </li>
          ))}
        </ul>
      </Card>
    </>
  )
}
