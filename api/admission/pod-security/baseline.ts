import type { Container, LifecycleHandler, Probe, SELinuxOptions } from '../../schema/generated/types/core-v1.ts'
import { type CheckedPod, named, plural, quoted, setters, sorted, type Violation, withContext } from './violation.ts'

/** Of Kubernetes 1.x, whose rules are asked for. */
type Minor = number

export function appArmorProfile(pod: CheckedPod): Violation | undefined {
  const isBad = (profile: { type: string } | undefined): profile is { type: string } =>
    profile !== undefined && profile.type !== 'RuntimeDefault' && profile.type !== 'Localhost'
  const ofPod = pod.spec.securityContext?.appArmorProfile
  const containers = withContext(pod, ({ appArmorProfile }) => isBad(appArmorProfile))
  const profiles = [ofPod, ...containers.map(({ securityContext }) => securityContext?.appArmorProfile)].filter(isBad)
  const annotations = Object.entries(pod.annotations).filter(
    ([key, value]) =>
      key.startsWith('container.apparmor.security.beta.kubernetes.io/') &&
      !(value === '' || value === 'runtime/default' || value.startsWith('localhost/')),
  )
  const notes = annotations.map(([key, value]) => `${key}=${JSON.stringify(value)}`).sort()
  const by = [setters(isBad(ofPod), containers), notes.length > 0 ? plural('annotation', notes) : '']
    .filter(Boolean)
    .join(' and ')
  if (by === '') return undefined
  const values = [...sorted(profiles.map(({ type }) => type)), ...notes]
  return {
    reason: `forbidden AppArmor ${plural('profile', values)}`,
    detail: `${by} must not set AppArmor profile type to ${quoted(values)}`,
  }
}

const defaultCapabilities = new Set([
  'AUDIT_WRITE',
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'MKNOD',
  'NET_BIND_SERVICE',
  'SETFCAP',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
])

export function addedCapabilities(pod: CheckedPod): Violation | undefined {
  const others = ({ securityContext }: Container) =>
    (securityContext?.capabilities?.add ?? []).filter((name) => !defaultCapabilities.has(name))
  const containers = pod.containers.filter((container) => others(container).length > 0)
  if (containers.length === 0) return undefined
  const names = quoted(sorted(containers.flatMap(others)))
  return {
    reason: 'non-default capabilities',
    detail: `${named(containers)} must not include ${names} in securityContext.capabilities.add`,
  }
}

export function hostNamespaces({ spec }: CheckedPod): Violation | undefined {
  const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((name) => spec[name])
  if (shared.length === 0) return undefined
  return { reason: 'host namespaces', detail: shared.map((name) => `${name}=true`).join(', ') }
}

export function hostPathVolumes({ spec }: CheckedPod): Violation | undefined {
  const names = (spec.volumes ?? []).filter(({ hostPath }) => hostPath).map(({ name }) => name)
  if (names.length === 0) return undefined
  return { reason: 'hostPath volumes', detail: `${plural('volume', names)} ${quoted(names)}` }
}

export function hostPorts(pod: CheckedPod): Violation | undefined {
  const portsOf = ({ ports = [] }: Container) => ports.flatMap(({ hostPort }) => (hostPort ? [String(hostPort)] : []))
  const containers = pod.containers.filter((container) => portsOf(container).length > 0)
  if (containers.length === 0) return undefined
  const ports = sorted(containers.flatMap(portsOf))
  const use = containers.length === 1 ? 'uses' : 'use'
  return { reason: 'hostPort', detail: `${named(containers)} ${use} ${plural('hostPort', ports)} ${ports.join(', ')}` }
}

export function hostsOfProbes(pod: CheckedPod): Violation | undefined {
  const hostsIn = (handler: Probe | LifecycleHandler | undefined) => [handler?.httpGet?.host, handler?.tcpSocket?.host]
  const hostsOf = ({ livenessProbe, readinessProbe, startupProbe, lifecycle }: Container) =>
    [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop]
      .flatMap(hostsIn)
      .filter((host): host is string => Boolean(host))
  const names = sorted(pod.containers.filter((one) => hostsOf(one).length > 0).map(({ name }) => name))
  if (names.length === 0) return undefined
  const hosts = sorted(pod.containers.flatMap(hostsOf))
  const use = names.length === 1 ? 'uses' : 'use'
  const what = plural('probe or lifecycle host', hosts)
  return {
    reason: 'probe or lifecycle host',
    detail: `${plural('container', names)} ${quoted(names)} ${use} ${what} ${quoted(hosts)}`,
  }
}

export function privileged(pod: CheckedPod): Violation | undefined {
  const containers = withContext(pod, (context) => context.privileged)
  if (containers.length === 0) return undefined
  return { reason: 'privileged', detail: `${named(containers)} must not set securityContext.privileged=true` }
}

export function procMount(pod: CheckedPod): Violation | undefined {
  const containers = withContext(pod, (context) => (context.procMount ?? 'Default') !== 'Default')
  if (containers.length === 0) return undefined
  const types = sorted(containers.map(({ securityContext }) => securityContext?.procMount ?? ''))
  return {
    reason: 'procMount',
    detail: `${named(containers)} must not set securityContext.procMount to ${quoted(types)}`,
  }
}

export function seLinuxOptions(pod: CheckedPod, minor: Minor): Violation | undefined {
  const types = [
    '',
    'container_t',
    'container_init_t',
    'container_kvm_t',
    ...(minor >= 31 ? ['container_engine_t'] : []),
  ]
  const isBad = (options: SELinuxOptions | undefined) =>
    options !== undefined && Boolean(!types.includes(options.type ?? '') || options.user || options.role)
  const ofPod = pod.spec.securityContext?.seLinuxOptions
  const containers = withContext(pod, (context) => isBad(context.seLinuxOptions))
  const by = setters(isBad(ofPod), containers)
  if (by === '') return undefined
  const all = [ofPod, ...containers.map(({ securityContext }) => securityContext?.seLinuxOptions)]
  const bad = sorted(all.map((options) => options?.type ?? '').filter((type) => !types.includes(type)))
  const faults = [
    ...(bad.length > 0 ? [`${plural('type', bad)} ${quoted(bad)}`] : []),
    ...(all.some((options) => options?.user) ? ['user may not be set'] : []),
    ...(all.some((options) => options?.role) ? ['role may not be set'] : []),
  ]
  const detail = `${by} set forbidden securityContext.seLinuxOptions: ${faults.join('; ')}`
  return { reason: 'seLinuxOptions', detail }
}

export function isSafeSeccomp({ type }: { type: string }): boolean {
  return type === 'Localhost' || type === 'RuntimeDefault'
}

/** Before 1.19 annotations said it. */
export function seccompAnnotations({ annotations, containers }: CheckedPod): Violation | undefined {
  const prefix = 'seccomp.security.alpha.kubernetes.io/'
  const keys = [`${prefix}pod`, ...containers.map(({ name }) => `container.${prefix}${name}`)]
  const bad = keys.flatMap((key) => {
    const value = annotations[key]
    const isSafe =
      value === undefined || ['runtime/default', 'docker/default'].includes(value) || value.startsWith('localhost/')
    return isSafe ? [] : [`${key}=${JSON.stringify(value)}`]
  })
  const notes = sorted(bad)
  if (notes.length === 0) return undefined
  return { reason: 'seccompProfile', detail: `forbidden ${plural('annotation', notes)} ${notes.join(', ')}` }
}

export function seccompProfile(pod: CheckedPod): Violation | undefined {
  const ofPod = pod.spec.securityContext?.seccompProfile
  const containers = withContext(pod, ({ seccompProfile: own }) => own && !isSafeSeccomp(own))
  const by = setters(ofPod && !isSafeSeccomp(ofPod), containers)
  if (by === '') return undefined
  const all = [ofPod, ...containers.map(({ securityContext }) => securityContext?.seccompProfile)]
  const types = sorted(all.flatMap((profile) => (profile && !isSafeSeccomp(profile) ? [profile.type] : [])))
  const detail = `${by} must not set securityContext.seccompProfile.type to ${quoted(types)}`
  return { reason: 'seccompProfile', detail }
}

/** Names of sysctls, with the release that took them for safe. */
const safeSysctls = new Map<string, Minor>([
  ['kernel.shm_rmid_forced', 0],
  ['net.ipv4.ip_local_port_range', 0],
  ['net.ipv4.tcp_syncookies', 0],
  ['net.ipv4.ping_group_range', 0],
  ['net.ipv4.ip_unprivileged_port_start', 0],
  ['net.ipv4.ip_local_reserved_ports', 27],
  ['net.ipv4.tcp_keepalive_time', 29],
  ['net.ipv4.tcp_fin_timeout', 29],
  ['net.ipv4.tcp_keepalive_intvl', 29],
  ['net.ipv4.tcp_keepalive_probes', 29],
  ['net.ipv4.tcp_rmem', 32],
  ['net.ipv4.tcp_wmem', 32],
  ['net.ipv4.tcp_slow_start_after_idle', 37],
  ['net.ipv4.tcp_notsent_lowat', 37],
])

export function sysctls({ spec }: CheckedPod, minor: Minor): Violation | undefined {
  const names = (spec.securityContext?.sysctls ?? []).map(({ name }) => name)
  const bad = names.filter((name) => !((safeSysctls.get(name) ?? Number.NaN) <= minor))
  return bad.length === 0 ? undefined : { reason: 'forbidden sysctls', detail: bad.join(', ') }
}

export function windowsHostProcess(pod: CheckedPod): Violation | undefined {
  const containers = withContext(pod, (context) => context.windowsOptions?.hostProcess)
  const by = setters(pod.spec.securityContext?.windowsOptions?.hostProcess, containers)
  if (by === '') return undefined
  return { reason: 'hostProcess', detail: `${by} must not set securityContext.windowsOptions.hostProcess=true` }
}
