/** The entries of `skein login` in a kubeconfig. They hold no keys, and refer to a stored profile. */
import { existsSync } from 'node:fs'
import { extensionName } from '../../feature/network/connect/index.ts'
import { CommandError } from '../../framework/command.ts'
import { Section, type SelectedContext, selectContext } from './kubeconfig.ts'

/** The context of a profile that reaches a cut-off site. */
export const siteContext = 'site'
/** The TLS server name by which kubectl asks the tunnel for that context. */
export const siteServerName = 'site.skein.localhost'

/** The path of the stored profile, if the user's entry is that of a login. */
export function loginFileOf(user: Section): string | undefined {
  const file = (user.extension(extensionName) as { login?: unknown } | undefined)?.login
  return typeof file === 'string' ? file : undefined
}

export function requireLogin(file: string): void {
  if (!existsSync(file)) throw new CommandError(`the login ${file} no longer exists: run skein login with your profile`)
}

/** Skein's own commands use the stored profile directly, so that they can choose a node and renew the certificate. */
export function throughLogin(selected: SelectedContext): SelectedContext {
  const file = loginFileOf(selected.user)
  if (file === undefined) return selected
  requireLogin(file)
  const isSite = selected.cluster.text('tls-server-name') === siteServerName
  const stored = selectContext([file], isSite ? siteContext : undefined)
  const impersonation = Object.entries(selected.user.values).filter(([key]) => key === 'as' || key.startsWith('as-'))
  const user = new Section(file, stored.user.title, { ...stored.user.values, ...Object.fromEntries(impersonation) })
  return { ...stored, user, namespace: selected.namespace }
}
