import { type Flags, type GivenFlags, OptionError, propertyName } from '../../../framework/flags.ts'
import { type Alias, kubeletAliases } from './kubelet-arguments.ts'

/** Their aliases add to the list. Any other flag may be given only under one name, or with the same value. */
const additive = ['--node-label', '--node-taint', '--disable']

/** Parses the start flags, some of which may have k3s's names. An OptionError names the flag as it was given. */
export function parseWithK3sNames<Value>(flags: Flags<Value>, given: GivenFlags): Value {
  const aliases = aliasesOf(given)
  const translated = { ...given }
  for (const { flag, value, source } of aliases) {
    const property = propertyName(flag)
    const isList = flags.declarations.some(({ usage }) => usage.startsWith(`${flag} `) && usage.endsWith('...>'))
    if (additive.includes(flag)) translated[property] = [...((translated[property] ?? []) as string[]), value]
    else if (String(given[property] ?? value) === value) translated[property] = isList ? [value] : value
    else throw new OptionError(`${source}: ${flag} is also set, to another value. Keep one of the two`)
  }
  try {
    return flags.parse(translated)
  } catch (error) {
    if (!(error instanceof OptionError)) throw error
    const { message } = error
    const alias = aliases.findLast(
      ({ flag }) => message.includes(`${flag} `) && given[propertyName(flag)] === undefined,
    )
    throw alias ? new OptionError(`${alias.source}: ${message.replace(`${alias.flag} ${alias.value}: `, '')}`) : error
  }
}

/** The keys of the flags that are set under a name of k3s, each with its value and that name. Lists to which an alias only adds are left out. */
export const aliasedKeys = (given: GivenFlags): { key: string; value: string; source: string }[] =>
  aliasesOf(given).flatMap(({ flag, ...alias }) => (additive.includes(flag) ? [] : { key: flag.slice(2), ...alias }))

function aliasesOf({
  kubeletArg = [],
  nodeName,
  bindAddress,
  httpsListenPort,
  disableNetworkPolicy,
  disableHelmController,
}: GivenFlags): Alias[] {
  const aliases = kubeletAliases(kubeletArg as readonly string[])
  if (nodeName !== undefined)
    aliases.push({ flag: '--name', value: `${nodeName}`.toLowerCase(), source: `--node-name ${nodeName}` })
  if (disableHelmController)
    aliases.push({ flag: '--disable', value: 'helm-controller', source: '--disable-helm-controller' })
  if (disableNetworkPolicy)
    aliases.push({ flag: '--disable', value: 'network-policy', source: '--disable-network-policy' })
  if (bindAddress !== undefined || httpsListenPort !== undefined) {
    const host = `${bindAddress ?? '127.0.0.1'}`
    const sources = [
      bindAddress && `--bind-address ${host}`,
      httpsListenPort && `--https-listen-port ${httpsListenPort}`,
    ]
    const value = `${host.includes(':') ? `[${host}]` : host}:${httpsListenPort ?? 6443}`
    aliases.push({ flag: '--listen', value, source: sources.filter(Boolean).join(' ') })
  }
  return aliases
}
