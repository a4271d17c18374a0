import type { ComponentType } from 'preact'
import { useState } from 'preact/hooks'
import type { CronJob } from '../../../../../../api/schema/generated/types/batch-v1.ts'
import { manualJob } from '../../model/cron-job.ts'
import { isAllowed } from '../cluster/access.ts'
import { cronJobs, isAmong, jobs, nodes, pathOf, rollingKinds } from '../cluster/kinds.ts'
import { patch, requestApi } from '../cluster/request.ts'
import { clusterNowMs } from '../cluster/streams.ts'
import { type Action, type ActionName, framed, type Subject } from '../cluster/subject.ts'
import { useResponse } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { Button, Count } from '../widget/controls.tsx'
import { Confirm } from '../widget/dialog.tsx'
import { Failure } from '../widget/layout.tsx'
import { Drain } from './drain.tsx'
import { RollBack } from './roll-back.tsx'

const words = texts.actions
/** Deleting these kinds deletes other things too, so the user must type the name. */
const weighty = [
  'namespaces',
  'nodes',
  'persistentvolumes',
  'persistentvolumeclaims',
  'customresourcedefinitions.apiextensions.k8s.io',
]

const pathTo = ({ kind, object }: Subject) => pathOf(kind, object.metadata)

function Scale(deed: Action) {
  const path = `${pathTo(deed)}/scale`
  const { value, error } = useResponse(() => requestApi<{ spec: { replicas?: number } }>(path), [])
  const [typed, setTyped] = useState<string>()
  const replicas = typed ?? String(value ? (value.spec.replicas ?? 0) : (deed.object.spec?.replicas ?? ''))
  return (
    <Confirm {...framed('scale', deed, () => patch(path, { spec: { replicas: Number(replicas) } }))}>
      <Count label={words.replicas} min={0} value={replicas} set={setTyped} />
      <Failure error={error} />
    </Confirm>
  )
}

function Restart(deed: Action) {
  const restart = async () => {
    if (deed.object.spec?.paused) throw new Error(words.paused)
    const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(clusterNowMs.value).toISOString() }
    await patch(pathTo(deed), { spec: { template: { metadata: { annotations } } } })
  }
  return <Confirm {...framed('restart', deed, restart)}>{words.restartMeans}</Confirm>
}

const cordoning = (name: 'cordon' | 'uncordon') => (deed: Action) => (
  <Confirm {...framed(name, deed, () => patch(pathTo(deed), { spec: { unschedulable: name === 'cordon' } }))}>
    {words[`${name}Means`]}
  </Confirm>
)

const suspending = (name: 'suspend' | 'resume') => (action: Action) => (
  <Confirm {...framed(name, action, () => patch(pathTo(action), { spec: { suspend: name === 'suspend' } }))}>
    {words[`${name}Means`]}
  </Confirm>
)

function RunNow(action: Action) {
  const { namespace, name = '' } = action.object.metadata
  const create = () => requestApi(pathOf(jobs, { namespace }), { body: manualJob(action.object as CronJob) })
  return (
    <Confirm {...framed('runNow', action, create)} title={words.runTitle(name)}>
      {words.runNowMeans}
    </Confirm>
  )
}

function Delete(deed: Action) {
  // Deletes the object that was shown when the dialog opened, not a later one with the same name.
  const [{ uid, name = '' }] = useState(deed.object.metadata)
  const [typed, setTyped] = useState('')
  const isWeighty = weighty.includes(deed.kind.id)
  const body = { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy: 'Background', preconditions: { uid } }
  const remove = () => requestApi(pathTo(deed), { method: 'DELETE', body })
  return (
    <Confirm {...framed('delete', deed, !isWeighty || typed.trim() === name ? remove : undefined)} look="danger">
      <p>{words.deleteMeans(deed.kind.kind)}</p>
      {isWeighty && (
        <label class="stack">
          {words.typeName(name)}
          <input onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
      )}
    </Confirm>
  )
}

const dialogs: Record<ActionName, ComponentType<Action>> = {
  scale: Scale,
  restart: Restart,
  rollBack: RollBack,
  drain: Drain,
  delete: Delete,
  runNow: RunNow,
  suspend: suspending('suspend'),
  resume: suspending('resume'),
  cordon: cordoning('cordon'),
  uncordon: cordoning('uncordon'),
}

function may({ kind: { group, resource }, object }: Subject, verb: string, subresource?: string) {
  const { namespace, name } = object.metadata
  return isAllowed({ group, resource, subresource, namespace, name, verb })
}

/** Buttons for the actions that the signed-in user is allowed to perform. */
export function Actions(subject: Subject) {
  const { kind, object } = subject
  const [open, setOpen] = useState<ActionName>()
  const { value: [mayScale, mayPatch, mayDelete, mayRun, mayRestart, mayCordon] = [] } = useResponse(
    () =>
      Promise.all([
        kind.isScalable && may(subject, 'patch', 'scale'),
        may(subject, 'patch'),
        may(subject, 'delete'),
        kind.id === cronJobs.id && may({ kind: jobs, object }, 'create'),
        isAmong(rollingKinds, kind) && may(subject, 'restart'),
        kind.id === nodes.id && may(subject, 'cordon'),
      ]),
    [],
  )
  const names: ActionName[] = mayScale ? ['scale'] : []
  if (mayPatch && isAmong(rollingKinds, kind)) names.push('restart', 'rollBack')
  else if (mayRestart) names.push('restart')
  if (mayCordon || (mayPatch && kind.id === nodes.id))
    names.push(object.spec?.unschedulable ? 'uncordon' : 'cordon', 'drain')
  if (mayRun) names.push('runNow')
  if (mayPatch && kind.id === cronJobs.id) names.push(object.spec?.suspend ? 'resume' : 'suspend')
  if (mayDelete && kind.verbs.includes('delete')) names.push('delete')
  const Open = open && dialogs[open]
  return (
    <>
      {names.map((name, place) => (
        <Button key={place} act={() => setOpen(name)}>
          {texts.deeds[name].verb}
        </Button>
      ))}
      {Open && <Open {...subject} close={() => setOpen(undefined)} />}
    </>
  )
}
