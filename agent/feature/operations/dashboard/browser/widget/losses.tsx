import { useState } from 'preact/hooks'
import { byFailover } from '../../../cluster-health/shared/failovers.ts'
import type { Loss } from '../../../cluster-health/shared/health.ts'
import { callAdmin } from '../cluster/admin.ts'
import { linkToObject } from '../state/route.ts'
import { clockText, momentText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { ActionButton, ActionDialog, type RunningAction } from './action.tsx'
import { Button, TextField, useFields } from './controls.tsx'
import { ToDo } from './incidents.tsx'
import { Card, Notes } from './layout.tsx'

const entriesAtFirst = 3

function nameOf({ volume }: Loss): { namespace: string; name: string } {
  const [namespace = '', name = ''] = volume.split('/')
  return { namespace, name }
}

function periodText({ from, until = '' }: Loss): string {
  if (!from) return `writes before ${clockText(until)}`
  const isRecent = Date.parse(until) - Date.parse(from) < 3_600_000
  return `writes from ${(isRecent ? clockText : momentText)(from)} to ${clockText(until)}`
}

function Recover({ loss }: { loss: Loss }) {
  const { volume: pvc, diverged, server } = loss
  const [{ to }, field] = useFields({ to: `${nameOf(loss).name}-recovered` })
  const run = async ({ signal, report }: RunningAction) => {
    let created: string | undefined
    const onItem = ({ progress, result }: { progress?: { step: string }; result?: { pvc: string } }) => {
      if (progress) report(progress.step)
      created ??= result?.pvc
    }
    await callAdmin('volumes-clone', { pvc, diverged, to: to.trim() }, { node: server, signal, onItem })
    return created ? `The PVC ${created} is ready.` : `${server} continues the copy when it starts again.`
  }
  return (
    <ActionDialog title={`Recover the writes of ${pvc}`} verb="Create the PVC" run={run}>
      <p>
        A new PVC gets the data that {server} had at the failover. Mount it in a pod to read the missing writes. The PVC{' '}
        {pvc} is not changed.
      </p>
      <TextField label="Name of the new PVC" {...field('to')} />
    </ActionDialog>
  )
}

function Acknowledge({ losses }: { losses: Loss[] }) {
  const run = async () => {
    for (const { code, subject } of losses) await callAdmin('warning-acknowledge', { code, subject })
    return 'The loss is acknowledged.'
  }
  return (
    <ActionDialog title="Acknowledge the loss" verb="Acknowledge" run={run}>
      <Notes tone="quiet" lines={losses.map(({ volume }) => volume)} />
      <p>Check the data of these PVCs first. The entry is then no longer listed. Nothing is deleted.</p>
    </ActionDialog>
  )
}

function Failover({ losses }: { losses: Loss[] }) {
  const { server, until = '' } = losses[0]!
  const count = losses.length === 1 ? '1 PVC' : `${losses.length} PVCs`
  const advice = new Set(losses.flatMap(({ advice, diverged }) => (diverged ? [] : (advice ?? []))))
  return (
    <>
      <p>
        <b>
          {count} may have lost writes in the failover from {server}
        </b>{' '}
        <span class="muted">· {momentText(until)}</span>
      </p>
      {losses.map((loss) => (
        <div key={loss.id} class="row step">
          <a href={linkToObject('persistentvolumeclaims', nameOf(loss))}>{loss.volume}</a>
          <span class="muted">{periodText(loss)}</span>
          {loss.diverged && (
            <ActionButton call="volumes-clone" dialog={<Recover loss={loss} />}>
              Recover
            </ActionButton>
          )}
        </div>
      ))}
      {losses.some(({ diverged }) => diverged) && (
        <ToDo remedy={`${server} has kept its data, which the role cluster-admin can recover into a new PVC`} />
      )}
      {[...advice].map((text) => (
        <ToDo key={text} remedy={text} />
      ))}
      <p class="muted">More writes are missing if {server} was only isolated, and kept running.</p>
    </>
  )
}

/** One entry for each failover. */
export function Losses({ losses = [] }: { losses?: Loss[] }) {
  const [count, setCount] = useState(entriesAtFirst)
  const entries = byFailover(losses)
  return entries.length === 0 ? null : (
    <Card title="Lost">
      <ul class="list">
        {entries.slice(0, count).map((own) => (
          <li key={own[0]!.id} class="problem bad">
            {own[0]!.server ? (
              <Failover losses={own} />
            ) : (
              <>
                <p>{own[0]!.text}</p>
                <ToDo remedy={own[0]!.remedy} />
              </>
            )}
            <div class="row step">
              <ActionButton call="warning-acknowledge" dialog={<Acknowledge losses={own} />}>
                Acknowledge
              </ActionButton>
            </div>
          </li>
        ))}
        {entries.length > count && (
          <li>
            <Button act={() => setCount(count + 50)}>{texts.common.more(entries.length - count)}</Button>
          </li>
        )}
      </ul>
    </Card>
  )
}
