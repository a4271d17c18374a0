import { fieldsOf, PluginConfiguration, textsOf } from '../configuration/plugin-configuration.ts'
import { isLevel, isVersion, type Policy, policyOf, prefix, privilegedPolicy } from './policy.ts'

/** Source: k8s.io/pod-security-admission/admission/api/types.go. */
export interface PodSecurityConfiguration {
  /** Of namespaces whose labels do not say it. */
  defaults: Policy
  /** Whose pods are not judged. */
  exemptions: { usernames: string[]; runtimeClasses: string[]; namespaces: string[] }
}

const modes = ['enforce', 'audit', 'warn'] as const

export const podSecurityConfiguration = new PluginConfiguration<PodSecurityConfiguration>('PodSecurity', read, {
  defaults: privilegedPolicy,
  exemptions: { usernames: [], runtimeClasses: [], namespaces: [] },
})

function read(value: unknown): PodSecurityConfiguration {
  const { defaults, exemptions } = fieldsOf(value, '', ['apiVersion', 'kind', 'defaults', 'exemptions'])
  const names = modes.flatMap((mode) => [mode, `${mode}-version`] as const)
  const said = fieldsOf(defaults, 'defaults', names)
  const labels: Record<string, string> = { [`${prefix}warn`]: 'privileged' }
  for (const name of names) {
    const text = said[name]
    if (text === undefined || text === '') continue
    const isKnown = name.endsWith('-version') ? isVersion(text) : isLevel(text)
    if (!isKnown) throw new Error(`defaults.${name} cannot be ${JSON.stringify(text)}`)
    labels[prefix + name] = text as string
  }
  const exempt = fieldsOf(exemptions, 'exemptions', ['usernames', 'runtimeClasses', 'namespaces'])
  return {
    defaults: policyOf(labels, privilegedPolicy),
    exemptions: {
      usernames: textsOf(exempt.usernames, 'exemptions.usernames'),
      runtimeClasses: textsOf(exempt.runtimeClasses, 'exemptions.runtimeClasses'),
      namespaces: textsOf(exempt.namespaces, 'exemptions.namespaces'),
    },
  }
}
