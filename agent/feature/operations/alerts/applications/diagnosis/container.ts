/** Why a container does not start, keeps exiting or is not ready. */
import { secrets } from '../../../../../../api/schema/generated/resources.ts'
import type { Container, ContainerStatus, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { quantityValue } from '../../../../../../api/schema/quantity.ts'
import { isOutage } from '../../../../../worker/image/pull-errors.ts'
import {
  byMessage,
  type Diagnosis,
  inTemplate,
  isEditable,
  messagesOf,
  type Objects,
  ownFault,
  safe,
  targetOf,
} from './objects.ts'

const pullFailures = ['ErrImagePull', 'ImagePullBackOff', 'ErrImageNeverPull', 'InvalidImageName']
/** The kubelet resets a container's back-off after this time. */
const recoveredMs = 10 * 60_000

export const containersOf = ({ spec }: Pod): Container[] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
]

export const statusesOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]

const isInit = ({ spec }: Pod, name: string): boolean => !!spec?.initContainers?.some((one) => one.name === name)

const calledIn = (pod: Pod, name: string): string => `its ${isInit(pod, name) ? 'init ' : ''}container ${safe(name)}`

const logsOf = ({ metadata }: Pod, name: string): string =>
  `kubectl logs ${metadata?.name} -c ${safe(name)} -n ${metadata?.namespace}`

export function failingContainer(objects: Objects, pod: Pod, status: ContainerStatus): Diagnosis | undefined {
  const { name, state, lastState, restartCount } = status
  const { reason = '', message } = state?.waiting ?? {}
  if (pullFailures.includes(reason)) return failedPull(objects, pod, reason, message)
  const last = lastState?.terminated
  const isBetweenCrashes = restartCount > 1 && objects.nowMs - Date.parse(last?.finishedAt ?? '') < recoveredMs
  const ended = state?.terminated ?? (reason === 'CrashLoopBackOff' || isBetweenCrashes ? last : undefined)
  const [called, edit] = [calledIn(pod, name), inTemplate(pod)]
  if (reason.endsWith('Error') || ended?.reason === 'StartError')
    return (
      byMessage(`${message} ${ended?.message}`, [
        [
          /runAsNonRoot/,
          () => ownFault(`${called} has runAsNonRoot, but no numeric user other than root`, `set runAsUser ${edit}`),
        ],
        [
          /executable file not found|exec: .{0,600}(no such file|permission denied)/,
          () =>
            ownFault(
              `${called} cannot be started: its command is missing or not executable`,
              `correct the command ${edit}`,
            ),
        ],
      ]) ?? {
        because: `${called} cannot be started`,
        remedy: `correct its command, mounts or security context ${edit}`,
      }
    )
  if (ended?.reason === 'OOMKilled') return outOfMemory(pod, name)
  const hasCompleted =
    ended?.exitCode === 0 && (isInit(pod, name) || (pod.spec?.restartPolicy ?? 'Always') !== 'Always')
  // A container that ended with its server has another reason.
  if (!ended || hasCompleted || !['Error', 'Completed'].includes(ended.reason ?? '')) return undefined
  const logs = `read ${logsOf(pod, name)}${state?.terminated ? '' : ' --previous'}`
  const kill = messagesOf(objects, pod, 'Killing').find((one) => one.includes(` ${name} `) || one.includes('PostStart'))
  const killed = byMessage(kill, [
    [
      /failed (liveness|startup) probe/,
      (probe) => ({
        because: `${called} fails its ${probe} probe, and is restarted`,
        remedy: `${logs}, and correct the probe ${edit}`,
      }),
    ],
    [/FailedPostStartHook/, () => ownFault(`the postStart hook of ${called} fails`, `correct the hook ${edit}`)],
  ])
  if (killed) return { ...killed, isIndirect: true }
  if (ended.exitCode === 0)
    return {
      because: `${called} keeps exiting with status 0`,
      remedy: `give it a command that keeps running in the foreground ${edit}`,
    }
  const meaning = { 126: ' (a command is not executable)', 127: ' (a command was not found)' }[ended.exitCode] ?? ''
  const verb = pod.spec?.restartPolicy === 'Never' ? 'exited' : 'keeps exiting'
  return { because: `${called} ${verb} with status ${ended.exitCode}${meaning}`, remedy: logs }
}

function failedPull(objects: Objects, pod: Pod, reason: string, message = ''): Diagnosis {
  const fault = (detail: string, remedy: string): Diagnosis => ownFault(`its image cannot be pulled${detail}`, remedy)
  const rename = `correct the image's name ${inTemplate(pod)}`
  if (reason === 'InvalidImageName') return fault(': its name is invalid', rename)
  if (reason === 'ErrImageNeverPull')
    return fault(': the node lacks it, and imagePullPolicy is Never', `change that policy ${inTemplate(pod)}`)
  const absent = pod.spec?.imagePullSecrets?.find(({ name = '' }) => !objects.get(secrets, name))
  if (absent)
    return fault(`, and its pull Secret ${safe(absent.name)} does not exist`, `create that Secret, or ${rename}`)
  if (isOutage(new Error(message)))
    return fault(': the registry is unreachable or overloaded', `restore the connection to the registry, or ${rename}`)
  return (
    byMessage(message, [
      [
        /destination policy: /,
        () =>
          fault(
            ": containerd refuses the registry's redirect",
            'make the registry redirect only to HTTPS, and to its own kind of address or a public one',
          ),
      ],
      [
        /no match for platform/,
        () => fault(": it is not built for the node's CPU", "build it for the node's architecture"),
      ],
      [
        /access denied|authoriz|: 40[13]\b/i,
        () => fault(': the registry denies access', `add valid imagePullSecrets, or ${rename}`),
      ],
      [/not found/, () => fault(': the registry lacks that name or tag', rename)],
    ]) ?? fault('', rename)
  )
}

function outOfMemory(pod: Pod, name: string): Diagnosis {
  const because = `${calledIn(pod, name)} runs out of memory`
  const limit = containersOf(pod).find((one) => one.name === name)?.resources?.limits?.memory
  if (!limit) return ownFault(because, `reserve memory for it with a request ${inTemplate(pod)}`)
  const doubled = `${Math.ceil((2 * quantityValue(`${limit}`)) / 2 ** 20)}Mi`
  const how = isEditable(pod)
    ? `with kubectl set resources ${targetOf(pod)} -c ${name} --limits=memory=${doubled}`
    : inTemplate(pod)
  return ownFault(`${because} at its limit of ${limit}`, `raise the memory limit ${how}`)
}

export function unreadyContainer(
  objects: Objects,
  pod: Pod,
  { name, ready, started, state }: ContainerStatus,
): Diagnosis | undefined {
  if (ready || !state?.running) return undefined
  const container = containersOf(pod).find((one) => one.name === name)
  if (isInit(pod, name) && container?.restartPolicy !== 'Always')
    return { because: `${calledIn(pod, name)} has not finished`, remedy: `read ${logsOf(pod, name)}` }
  const kind = started === false ? 'startup' : 'readiness'
  const probe = container?.[`${kind}Probe`]
  if (!probe) return undefined
  const port = (probe.httpGet ?? probe.tcpSocket ?? probe.grpc)?.port
  const declared = container.ports ?? []
  const isUndeclared = declared.length > 0 && !declared.some((one) => one.containerPort === port || one.name === port)
  const ports = isUndeclared
    ? `, and the container declares ${declared.map((one) => one.containerPort).join(', ')}`
    : ''
  const failing = (detail: string): Diagnosis => ({
    because: `its ${kind} probe has not passed${port ? ` on port ${safe(port)}${detail}` : ''}`,
    remedy: `read ${logsOf(pod, name)}, or correct the probe ${inTemplate(pod)}`,
  })
  // An event does not say which container's probe has failed.
  if (!probe.httpGet || containersOf(pod).filter((one) => one[`${kind}Probe`]?.httpGet).length > 1)
    return failing(ports)
  const path = /^\/[\w./-]{0,100}/.exec(probe.httpGet.path ?? '')?.[0] ?? '/'
  const latest = messagesOf(objects, pod, 'Unhealthy').find((one) => one.toLowerCase().startsWith(kind))
  return (
    byMessage(latest, [[/statuscode: (\d{3})$/, (code) => failing(`, where ${path} returns HTTP ${code}`)]]) ??
    failing(ports)
  )
}
