import type { ApiObject } from '../../../../../../api/object/object.ts'
import type { Container, ContainerStatus, Pod, PodSpec } from '../../../../../../api/schema/generated/types/core-v1.ts'

/** A field that a user set in a pod or in its template. */
export interface Setting {
  /** Its name in a sentence, such as `the limit`. */
  called: string
  in(spec: PodSpec): unknown
}

/** A problem in an object's status, and the setting that most often causes it. */
export interface ObjectProblem {
  text: string
  setting?: Setting
  /** The runtime's message. */
  detail?: string
  /** The container whose failed probes may be the cause. */
  probed?: string
}

export function podProblems({ metadata, spec, status = {} }: Pod): ObjectProblem[] {
  const { initContainerStatuses = [], containerStatuses = [], conditions = [], reason, message } = status
  const troubles = [...initContainerStatuses, ...containerStatuses].flatMap((one) => containerTrouble(one) ?? [])
  if (spec && !metadata?.deletionTimestamp)
    troubles.push(...[...initContainerStatuses, ...containerStatuses].flatMap((one) => probeProblem(one, spec) ?? []))
  if (reason) troubles.push({ text: told(reason, message) })
  for (const { type, status: holds, reason, message } of conditions) {
    if (type === 'DisruptionTarget' && holds === 'True') troubles.push({ text: told(reason ?? type, message) })
    if (type === 'PodScheduled' && holds === 'False')
      troubles.push({
        text: told('It cannot be scheduled', message),
      })
  }
  return troubles
}

const pullFailures = new Set(['ErrImagePull', 'ImagePullBackOff', 'InvalidImageName', 'ErrImageNeverPull'])

function containerSetting(name: string, called: string, of: (container: Container) => unknown): Setting {
  return {
    called,
    in({ initContainers = [], containers = [] }) {
      const container = [...initContainers, ...containers].find((one) => one.name === name)
      return container && of(container)
    },
  }
}

function probeProblem({ name, state, ready, started }: ContainerStatus, spec: PodSpec): ObjectProblem | undefined {
  const kind = started === false ? 'startup' : 'readiness'
  const setting = containerSetting(name, `the ${kind} probe`, (container) => {
    const { exec, grpc, httpGet, tcpSocket } = container[`${kind}Probe`] ?? {}
    // Arguments and headers can contain credentials.
    const port = (httpGet ?? grpc ?? tcpSocket)?.port
    return port ? `on port ${port}${httpGet?.path ? ` at ${httpGet.path.split('?')[0]}` : ''}` : exec?.command?.[0]
  })
  return state?.running && !ready && setting.in(spec)
    ? {
        text: `Container ${name} is running but not ready`,
        setting,
        probed: name,
      }
    : undefined
}

function containerTrouble({ name, state, lastState, restartCount }: ContainerStatus): ObjectProblem | undefined {
  const image = containerSetting(name, 'the image', ({ image }) => image)
  const { reason = '', message } = state?.waiting ?? {}
  const ended = state?.terminated ?? lastState?.terminated
  if (pullFailures.has(reason))
    return {
      text: `Container ${name} cannot pull its image`,
      setting: image,
      detail: message,
    }
  if (reason.endsWith('Error')) return { text: told(`Container ${name} cannot start`, message ?? reason) }
  if (ended?.reason === 'OOMKilled') {
    const limit = containerSetting(name, 'the limit', ({ resources }) => resources?.limits?.memory)
    return {
      text: `Container ${name} was OOM-killed`,
      setting: limit,
    }
  }
  if (reason === 'CrashLoopBackOff' && ended?.exitCode === 0)
    return {
      text: `Container ${name} keeps exiting with status 0, but is expected to keep running`,
      setting: image,
      probed: name,
    }
  const restarts = restartCount > 0 ? ` (restarts: ${restartCount})` : ''
  return ended?.exitCode
    ? {
        text: `Container ${name} exited with status ${ended.exitCode}${restarts}`,
        setting: image,
        probed: ended.exitCode > 128 ? name : undefined,
      }
    : undefined
}

const badConditions = new Set([
  'Ready False',
  'Ready Unknown',
  'Available False',
  'Progressing False',
  'Failed True',
  'ReplicaFailure True',
  'Degraded True',
  'Stalled True',
])

/** Works for any kind, whatever the shape of its status. */
export function conditionProblems({ status }: ApiObject): Pick<ObjectProblem, 'text'>[] {
  const conditions = Array.isArray(status?.conditions) ? status.conditions : []
  return conditions
    .filter((one) => badConditions.has(`${one?.type} ${one?.status}`))
    .map(({ type, status, reason, message }) => ({ text: told(`${type} is ${status}`, message ?? reason) }))
}

const told = (what: string, why: unknown) => (why ? `${what}: ${String(why).replace(/\.$/, '')}` : what)
