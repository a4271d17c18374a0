/** A container's user, privileges, namespaces and resources. */
import type {
  PodSpec,
  ResourceRequirements,
  SecurityContext,
} from '../../../../../api/schema/generated/types/core-v1.ts'
import { sysctlRejection, sysctlVolume } from '../../../../worker/pod/admission/sysctls.ts'
import type { Accounts } from '../model/plan.ts'
import type { ServiceContext } from './context.ts'
import type { Setting } from './setting.ts'

/** Undefined for a name, which the node looks up in the image. */
function idOf(name: string | undefined): number | undefined {
  if (name === 'root') return 0
  return /^\d{1,10}$/.test(name ?? '') ? Number(name) : undefined
}

/** The names in `user` and `group_add`. */
export function accountsOf({ service }: ServiceContext): Accounts | undefined {
  const nameIn = (text: string): string | undefined => (text && idOf(text) === undefined ? text : undefined)
  const setting = service.get('user')
  const [user, group] = (setting.text() ?? '').split(':').map(nameIn)
  const supplementalGroups = service
    .get('group_add')
    .items()
    .flatMap((item) => nameIn(item.required()) ?? [])
  return user || group || supplementalGroups.length > 0 ? { user, group, supplementalGroups } : undefined
}

export function securityOf(service: Setting, accounts: Accounts | undefined): SecurityContext {
  const [runAsUser, runAsGroup] = (service.get('user').text() ?? '').split(':').map(idOf)
  const capabilities = (key: string) =>
    service
      .get(key)
      .texts()
      .map((name) => name.toUpperCase().replace(/^CAP_/, ''))
  const [add, drop] = [capabilities('cap_add'), capabilities('cap_drop')]
  const privileged = service.get('privileged').flag()
  const result: SecurityContext = {
    runAsUser,
    runAsGroup,
    // The node replaces this with the user's ID. Without the node, as with --print, the container must not run as root.
    runAsNonRoot: accounts?.user ? true : undefined,
    privileged,
    readOnlyRootFilesystem: service.get('read_only').flag(),
    capabilities: add.length + drop.length > 0 ? { add, drop } : undefined,
    // Docker filters system calls by default, and Kubernetes does not.
    seccompProfile: privileged ? undefined : { type: 'RuntimeDefault' },
  }
  for (const item of service.get('security_opt').items()) {
    const [option, value = 'true'] = item.required().split(/[:=]/)
    if (option === 'no-new-privileges' && !privileged) result.allowPrivilegeEscalation = value === 'false'
    else if (option === 'seccomp' && value === 'unconfined') result.seccompProfile = { type: 'Unconfined' }
    else if (option === 'apparmor' && value === 'unconfined') result.appArmorProfile = { type: 'Unconfined' }
    else if (option === 'label' && value === 'disable') item.note('has no effect')
    else item.unsupported('this security option is not applied')
  }
  return result
}

/** `isNetworkShared`: the network namespace is that of the host or of another service. */
export function sandboxOf({ service }: ServiceContext, isNetworkShared: boolean): Partial<PodSpec> {
  const [hostPID, hostIPC] = [service.get('pid'), service.get('ipc')].map((setting) => {
    if (['private', 'shareable', undefined].includes(setting.text())) return undefined
    return setting.text() === 'host' || setting.unsupported('only the value host is supported')
  })
  const shared = { hostNetwork: isNetworkShared, hostIPC }
  const sysctls = service
    .get('sysctls')
    .entries()
    .flatMap(([name, value]) => {
      if (sysctlRejection(name, shared, ['*']))
        return value.unsupported("it is not set, because it does not belong to the service's own namespaces") ?? []
      return [{ name, value: value.required() }]
    })
  const supplementalGroups = service
    .get('group_add')
    .items()
    .flatMap((item) => idOf(item.required()) ?? [])
  const runtime = service.get('runtime').text()
  return {
    hostPID,
    hostIPC,
    ...(sysctls.some(({ name }) => sysctlRejection(name, shared, [])) && { volumes: [sysctlVolume] }),
    // The pause process then is PID 1 and reaps zombies, as Docker's init does.
    shareProcessNamespace: (service.get('init').flag() && !hostPID) || undefined,
    runtimeClassName: runtime === 'runc' ? undefined : runtime,
    securityContext: sysctls.length + supplementalGroups.length > 0 ? { sysctls, supplementalGroups } : undefined,
  }
}

export function resourcesOf(service: Setting): ResourceRequirements | undefined {
  const resources = service.get('deploy').get('resources')
  const [limit, reservation] = [resources.get('limits'), resources.get('reservations')]
  const quantities = (cpus: Setting, memory: Setting): Record<string, string> => {
    const [cores, bytes] = [cpus.number(), memory.bytes()]
    const result: Record<string, string> = {}
    if (cores) result.cpu = `${Math.max(1, Math.round(cores * 1000))}m`
    if (bytes) result.memory = bytes % 2 ** 20 === 0 ? `${bytes / 2 ** 20}Mi` : String(bytes)
    return result
  }
  const limits = quantities(limit.get('cpus').or(service.get('cpus')), limit.get('memory').or(service.get('mem_limit')))
  const requests = quantities(reservation.get('cpus'), reservation.get('memory').or(service.get('mem_reservation')))
  // Kubernetes would reserve the whole limit, and a project that fits under Docker might not be scheduled.
  for (const name of Object.keys(limits)) requests[name] ??= '0'
  return Object.keys(requests).length > 0 ? { limits, requests } : undefined
}
