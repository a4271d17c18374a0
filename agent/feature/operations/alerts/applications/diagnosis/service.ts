/** Why a Service or an Ingress does not reach pods that are ready. */
import { matchesLabelSelector } from '../../../../../../api/resource/selection/selector.ts'
import { ingressclasses, pods, services } from '../../../../../../api/schema/generated/resources.ts'
import type { Pod, Service, ServicePort } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress, IngressServiceBackend } from '../../../../../../api/schema/generated/types/networking-v1.ts'
import { isActive, isReady } from '../../../../../control/object/pod.ts'
import { isOurIngress } from '../../../../network/ingress/light-index.ts'
import { containersOf } from './container.ts'
import {
  byMessage,
  type Diagnosis,
  firstOf,
  inTemplate,
  type Objects,
  ownerOf,
  ownFault,
  readable,
  safe,
} from './objects.ts'
import { blockedPort } from './policy.ts'

export function backendsOf({ spec }: Ingress): IngressServiceBackend[] {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap((one) => one?.service ?? [])
}

/** Charts often list ports of features that are turned off, so a Service is unreachable only if all its ports are. */
export function diagnoseService(objects: Objects, service: Service): Diagnosis | undefined {
  const found = (service.spec?.ports ?? []).map((port) => diagnosePort(objects, service, port))
  return found.every(Boolean) ? found[0] : undefined
}

export function diagnosePort(
  objects: Objects,
  service: Service,
  port: ServicePort,
  isFromProxy = false,
): Diagnosis | undefined {
  const { selector = {}, externalName } = service.spec ?? {}
  if (externalName || Object.keys(selector).length === 0) return undefined
  const isSelected = (pod: Pod) => isActive(pod) && selects(service, pod)
  const selected = objects.list(pods)?.filter(isSelected) ?? []
  const found = selected.map((pod) => {
    const wrong = wrongPort(service, port, pod)
    return wrong?.isOwnFault ? wrong : (shutPort(objects, port, pod, isFromProxy) ?? wrong)
  })
  return found.every(Boolean) ? found[0] : undefined
}

const declaredBy = (pod: Pod) => containersOf(pod).flatMap(({ ports = [] }) => ports)

function shutPort(objects: Objects, used: ServicePort, pod: Pod, isFromProxy: boolean): Diagnosis | undefined {
  const { port, targetPort = port, protocol = 'TCP' } = used
  const declared = declaredBy(pod).find((one) => one.name === targetPort || one.containerPort === targetPort)
  const number = declared?.containerPort ?? Number(targetPort)
  if (pod.spec?.hostNetwork) return undefined
  const found = blockedPort(objects, pod, { number, name: declared?.name, protocol }, isFromProxy)
  return found && { ...found, isByPolicy: true }
}

/** A container may listen on a port that it does not declare, so a number is suspect only if other ports are declared. */
function wrongPort(service: Service, used: ServicePort, pod: Pod): Diagnosis | undefined {
  const { port, targetPort = port, protocol = 'TCP' } = used
  const declared = declaredBy(pod)
  const matching = declared.filter(({ name, containerPort }) => targetPort === name || targetPort === containerPort)
  if (matching.length > 0) {
    // TCP is also the default of a declaration, which many leave out for a UDP port.
    const isWrong = protocol !== 'TCP' && matching.every((one) => one.protocol === 'TCP') && isProbed(pod, targetPort)
    if (!isWrong) return undefined
    return ownFault(
      `its port ${port} uses ${protocol}, but its pods serve TCP`,
      setPort(service, used, 'protocol', 'TCP'),
    )
  }
  // Clients of a headless Service connect to the pods directly.
  const mayListen = declared.length === 0 || isProbed(pod, targetPort) || service.spec?.clusterIP === 'None'
  if (typeof targetPort === 'number' && mayListen) return undefined
  const names = declared.map(({ name, containerPort }) => (name ? `${containerPort} (${name})` : containerPort))
  return {
    because: `its port ${port} has the targetPort ${targetPort}, but its pods declare ${names.join(', ') || 'no port'}`,
    remedy: retarget(
      service,
      used,
      declared.map((one) => one.containerPort),
    ),
    // Only the pod's node can tell whether a number is wrong; see closedPort.
    isOwnFault: typeof targetPort === 'string',
  }
}

const targetOf = ({ metadata }: Service): string => `service/${metadata!.name} -n ${metadata!.namespace}`

function setPort(service: Service, used: ServicePort, field: string, value: string | number): string {
  const patch = JSON.stringify([
    { op: 'add', path: `/spec/ports/${service.spec!.ports!.indexOf(used)}/${field}`, value },
  ])
  return `run kubectl patch ${targetOf(service)} --type=json -p '${patch}'`
}

const retarget = (service: Service, used: ServicePort, ports: number[]): string =>
  ports.length === 1
    ? setPort(service, used, 'targetPort', ports[0]!)
    : `correct targetPort with kubectl edit ${targetOf(service)}`

/** Whether the pod accepts connections on none of the Service's ports. A pod without any listener may still be starting. */
export function closedPort(
  objects: Objects,
  service: Service,
  pod: Pod,
  listeners: readonly { port: number; isLoopback: boolean }[],
): Diagnosis | undefined {
  const { ports = [] } = service.spec!
  const numbers = ports.map(
    ({ port, targetPort = port }) =>
      declaredBy(pod).find(({ name }) => name === targetPort)?.containerPort ?? targetPort,
  )
  const open = [...new Set(listeners.flatMap(({ port, isLoopback }) => (isLoopback ? [] : port)))].sort((a, b) => a - b)
  const mayServe = ports.some(
    ({ protocol = 'TCP' }, index) => protocol !== 'TCP' || open.includes(Number(numbers[index])),
  )
  if (mayServe || typeof numbers[0] !== 'number') return undefined
  const subject = `the pod ${pod.metadata!.name} listens on`
  const local = listeners.find(({ port }) => numbers.includes(port))
  if (local)
    return ownFault(`${subject} port ${local.port} only at localhost`, `make it listen on 0.0.0.0 ${inTemplate(pod)}`)
  // A pod that is not ready may open its main port later.
  if (open.length === 0 || !isReady(pod)) return undefined
  const isMixed = objects
    .list(pods)
    ?.some((one) => isActive(one) && selects(service, one) && ownerOf(one) !== ownerOf(pod))
  return ownFault(
    `${subject} port ${open.slice(0, 5).join(', ')}, and not on the targetPort ${numbers[0]}`,
    isMixed
      ? `its selector matches other pods too: correct it or targetPort with kubectl edit ${targetOf(service)}`
      : retarget(service, ports[0]!, open),
  )
}

export const allocationFailureOf = ({ spec, status }: Service): string | undefined =>
  spec?.type === 'LoadBalancer'
    ? status?.conditions?.find(({ status, reason }) => status === 'False' && reason === 'AllocationFailed')?.message
    : undefined

/** Other refusals can name the Service of another namespace. */
export const missingAddress = (service: Service): Diagnosis =>
  byMessage(allocationFailureOf(service), [
    [
      /^no address is free in the pool ([^\s:]+)/,
      (pool) =>
        ownFault(
          `the pool ${pool} has no free address`,
          'add a pool, or delete a Service that is unused; see skein pool list',
        ),
    ],
    [
      /^([\da-f.:]+)(?: with [\da-f.:]+)? is outside /,
      () =>
        ownFault(
          `the address ${allocationFailureOf(service)!.split(' ')[0]} that it requests is outside the pools that it may use`,
          `request an address of a pool, or none, with kubectl edit ${targetOf(service)}`,
        ),
    ],
    [
      /^there is no pool "(.*?)"/,
      (pool) =>
        ownFault(
          `the pool ${pool} that it requests does not exist`,
          `correct its annotation metallb.io/address-pool with kubectl edit ${targetOf(service)}`,
        ),
    ],
  ]) ?? ownFault('the address or pool that it requests is not available', `see skein why ${targetOf(service)}`)

export const selects = ({ spec }: Service, { metadata }: Pod): boolean =>
  matchesLabelSelector({ matchLabels: spec?.selector }, metadata?.labels)

const isProbed = (pod: Pod, port: string | number): boolean =>
  containersOf(pod)
    .flatMap(({ readinessProbe, livenessProbe }) => [readinessProbe, livenessProbe])
    .some((probe) => (probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port === port)

export function diagnoseIngress(objects: Objects, ingress: Ingress): Diagnosis | undefined {
  const { ingressClassName } = ingress.spec ?? {}
  const isOurs = isOurIngress(ingress, objects.list(ingressclasses) ?? [])
  const hasAddress = ingress.status?.loadBalancer?.ingress?.length
  if (!isOurs && !hasAddress && ingressClassName && !objects.get(ingressclasses, ingressClassName))
    return ownFault(
      `its IngressClass ${ingressClassName} does not exist`,
      `choose a class from kubectl get ingressclass, and set it with ${editOf(ingress)}`,
    )
  return firstOf(backendsOf(ingress), (backend) => diagnoseBackend(objects, ingress, backend))
}

const editOf = ({ metadata }: Ingress): string => `kubectl edit ingress/${metadata!.name} -n ${metadata!.namespace}`

export function portOf({ spec }: Service, { port: wanted = {} }: IngressServiceBackend): ServicePort | undefined {
  return spec?.ports?.find((one) => (wanted.name ? one.name === wanted.name : one.port === wanted.number))
}

export function diagnoseBackend(
  objects: Objects,
  ingress: Ingress,
  backend: IngressServiceBackend,
): Diagnosis | undefined {
  const service = readable(objects, services, backend.name)
  if (!service || service.spec?.externalName) return undefined
  const port = portOf(service, backend)
  if (!port) {
    const ports = service.spec?.ports?.map((one) => one.port).join(', ') || 'none'
    return ownFault(
      `the Service ${backend.name} has no port ${safe(backend.port?.name || backend.port?.number)}; it has ${ports}`,
      `correct the port with ${editOf(ingress)}`,
    )
  }
  const found = diagnosePort(objects, service, port, isOurIngress(ingress, objects.list(ingressclasses) ?? []))
  return (
    found && { ...found, because: found.because.replace(/^its port (\d+)/, `port $1 of the Service ${backend.name}`) }
  )
}
