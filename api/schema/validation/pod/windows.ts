/** Pods that say for which system they are, and what Windows alone knows. Upstream: validateWindows, validateLinux. */
import type * as core from '../../generated/types/core-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsSubdomain } from '../rule/format.ts'

const maxSpecKib = 64
const maxDomainLength = 256
const maxUserLength = 104

const isDnsDomain = (text: string) =>
  text.split('.').every((label) => label.length <= 63 && /^[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?$/.test(label))
const netBiosDomain = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/

export function validateWindowsOptions(
  options: core.WindowsSecurityContextOptions,
  path: string,
  errors: FieldErrors,
): void {
  const { gmsaCredentialSpecName: name, gmsaCredentialSpec: spec, runAsUserName: user } = options
  if (name !== undefined) errors.invalidAll(`${path}.gmsaCredentialSpecName`, name, dnsSubdomain(name))
  if (spec === '') errors.invalid(`${path}.gmsaCredentialSpec`, spec, 'gmsaCredentialSpec cannot be an empty string')
  else if (spec && Buffer.byteLength(spec) > maxSpecKib * 1024) {
    errors.invalid(`${path}.gmsaCredentialSpec`, spec, `gmsaCredentialSpec size must be under ${maxSpecKib} KiB`)
  }
  if (user !== undefined) errors.invalidAll(`${path}.runAsUserName`, user, userNameErrors(user))
}

/** `DOMAIN\user` or `user`. */
function userNameErrors(value: string): string[] {
  if (value === '') return ['runAsUserName cannot be an empty string']
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for.
  if (/[\x00-\x1f\x7f]/.test(value)) return ['runAsUserName cannot contain control characters']
  const parts = value.split('\\')
  if (parts.length > 2) return ['runAsUserName cannot contain more than one backslash']
  const user = parts.at(-1)!
  const domain = parts.length === 2 ? parts[0]! : undefined
  const errors: string[] = []
  if (domain !== undefined) {
    if (domain.length >= maxDomainLength) {
      errors.push(`runAsUserName's Domain length must be under ${maxDomainLength} characters`)
    }
    if (!netBiosDomain.test(domain) && !isDnsDomain(domain)) {
      errors.push("runAsUserName's Domain doesn't match the NetBios nor the DNS format")
    }
  }
  if (user === '') errors.push("runAsUserName's User cannot be empty")
  if (user.length > maxUserLength) {
    errors.push(`runAsUserName's User length must not be longer than ${maxUserLength} characters`)
  }
  if (/^[. ]+$/.test(user)) errors.push("runAsUserName's User cannot contain only periods or spaces")
  if (/["/\\:;|=,+*?<>@[\]]/.test(user)) {
    errors.push(`runAsUserName's User cannot contain the following characters: "/\\:;|=,+*?<>@[]`)
  }
  return errors
}

type Visit = (container: core.Container, path: string) => void

export function visitContainers(spec: core.PodSpec, path: string, visit: Visit): void {
  for (const list of ['initContainers', 'containers', 'ephemeralContainers'] as const) {
    for (const [i, container] of (spec[list] ?? []).entries()) visit(container, `${path}.${list}[${i}]`)
  }
}

/** Containers that are processes of a Windows host: all of a pod's, or none. */
export function validateHostProcesses(spec: core.PodSpec, path: string, errors: FieldErrors): void {
  const isOfWindows = ({ securityContext }: core.Container) => securityContext?.windowsOptions !== undefined
  const lists = [spec.containers, spec.initContainers, spec.ephemeralContainers]
  if (!spec.securityContext?.windowsOptions && !lists.some((list) => list?.some(isOfWindows))) return
  const ofPod = spec.securityContext?.windowsOptions?.hostProcess
  let [all, onHost] = [0, 0]
  visitContainers(spec, path, ({ securityContext }, at) => {
    const own = securityContext?.windowsOptions?.hostProcess
    if (ofPod !== undefined && own !== undefined && ofPod !== own) {
      const detail = `pod hostProcess value must be identical if both are specified, was ${ofPod}`
      errors.invalid(`${at}.securityContext.windowsOptions.hostProcess`, own, detail)
    }
    all++
    if (own ?? ofPod) onHost++
  })
  if (onHost === 0) return
  if (onHost < all) {
    const detail = 'If pod contains any hostProcess containers then all containers must be HostProcess containers'
    errors.invalid(path, '', detail)
  }
  if (!spec.hostNetwork) {
    const detail = 'hostNetwork must be true if pod contains any hostProcess containers'
    errors.invalid(`${path}.hostNetwork`, false, detail)
  }
}

const notOfWindowsPods = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'fsGroup',
  'fsGroupChangePolicy',
  'sysctls',
  'runAsUser',
  'runAsGroup',
  'supplementalGroups',
  'supplementalGroupsPolicy',
  'seLinuxChangePolicy',
]

const notOfWindowsContainers = [
  'appArmorProfile',
  'seLinuxOptions',
  'seccompProfile',
  'capabilities',
  'readOnlyRootFilesystem',
  'privileged',
  'allowPrivilegeEscalation',
  'procMount',
  'runAsUser',
  'runAsGroup',
]

export function validatePodOs(spec: core.PodSpec, { name }: core.PodOS, path: string, errors: FieldErrors): void {
  if (!name) errors.required(`${path}.os.name`)
  else if (name === 'linux') {
    const refuse = (context: core.SecurityContext | core.PodSecurityContext | undefined, at: string) => {
      if (!context?.windowsOptions) return
      errors.forbidden(`${at}.securityContext.windowsOptions`, 'windows options cannot be set for a linux pod')
    }
    refuse(spec.securityContext, path)
    visitContainers(spec, path, (container, at) => refuse(container.securityContext, at))
  } else if (name === 'windows') {
    const refuse = (object: object | undefined, at: string, names: readonly string[]) => {
      for (const field of names) {
        const value = (object as Record<string, unknown> | undefined)?.[field]
        if (value !== undefined) errors.forbidden(`${at}.${field}`, 'cannot be set for a windows pod')
      }
    }
    refuse(spec.securityContext, `${path}.securityContext`, notOfWindowsPods)
    refuse(spec, path, ['hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace'])
    visitContainers(spec, path, (container, at) =>
      refuse(container.securityContext, `${at}.securityContext`, notOfWindowsContainers),
    )
  } else errors.notSupported(`${path}.os`, name, ['linux', 'windows'])
}
