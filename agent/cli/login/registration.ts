/** Decides which of the user's kubeconfigs a login changes, and changes them. */
import { randomInt } from 'node:crypto'
import { existsSync, realpathSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { CommandError } from '../../framework/command.ts'
import { editKubeconfig } from '../remote/edit-kubeconfig.ts'
import { selectContext } from '../remote/kubeconfig.ts'
import { type Environment, kubeconfigFiles } from '../remote/kubeconfig-files.ts'
import { siteContext } from '../remote/login-entry.ts'
import { entriesIn, loginNameOf, withLogin, withoutLogin, withoutSiteAlias, withPort } from './entries.ts'
import { kubeDirectory, loginFile, loginNameAt, type NewLogin, openIdentity, removeLogin } from './stored-login.ts'

export interface Registered {
  kubeconfig: string
  context: string
  notes: string[]
}

/** Below the ephemeral ports of all systems, and below NodePorts. */
const ports = { from: 20_000, to: 28_000 }

const usualFile = (env: Environment): string => join(kubeDirectory(env), 'config')
const isSameFile = (a: string, b: string): boolean =>
  existsSync(a) && existsSync(b) ? realpathSync(a) === realpathSync(b) : resolve(a) === resolve(b)

async function survey(files: string[]): Promise<ReturnType<typeof entriesIn>> {
  const all = await Promise.all(files.map(async (file) => entriesIn(await editKubeconfig(file, String), file)))
  return {
    logins: [...new Set(all.flatMap(({ logins }) => logins))],
    contexts: all.flatMap(({ contexts }) => contexts),
  }
}

/** As kubectl does, it writes to the first existing file of KUBECONFIG, whose entries win, or else to the last file. */
export async function register(
  login: NewLogin,
  source: string,
  program: string[],
  env: Environment,
): Promise<Registered> {
  const notes: string[] = []
  let listed = (env.KUBECONFIG ?? '').split(delimiter).filter(Boolean)
  // The variable is left over from using the profile directly, or from `skein connect up`.
  if (listed.some((file) => isSameFile(file, source) && !isSameFile(file, usualFile(env)))) {
    notes.push(`KUBECONFIG names ${source}, and hides the login: unset the variable`)
    listed = []
  }
  if (listed.length === 0) listed = [usualFile(env)]
  const existing = listed.filter((file) => existsSync(file))
  const kubeconfig = existing[0] ?? listed.at(-1)!
  if (!isSameFile(kubeconfig, usualFile(env)))
    notes.push(`the login is in ${kubeconfig}, so it works only in terminals with this KUBECONFIG`)
  const { logins, contexts } = await survey(existing)
  const isOnlyLogin = logins.every((name) => name === login.name)
  const site = contexts.find(({ name }) => name === siteContext)
  if (site && !(isOnlyLogin && loginNameOf(site.context?.user)) && login.hasSite)
    notes.push(
      `in a cut-off site, use the context ${login.name}-site instead of site, which could mean another cluster`,
    )
  const isNew = !existsSync(login.file)
  try {
    const { ca } = await openIdentity(login.file)
    await writePrivateFile(login.file, login.text)
    const entries = { ...login, ca, program, port: randomInt(ports.from, ports.to) }
    await editKubeconfig(kubeconfig, (text) => withLogin(text, kubeconfig, entries, isOnlyLogin && !site))
  } catch (error) {
    if (isNew) await removeLogin(login.file)
    throw error
  }
  if (!isOnlyLogin) for (const file of existing) await editKubeconfig(file, (text) => withoutSiteAlias(text, file))
  return { kubeconfig, context: selectContext([kubeconfig], undefined).name, notes }
}

/** The name of a context's login. The default is the current context. */
export async function findLogin(context: string | undefined, env: Environment): Promise<string> {
  const files = kubeconfigFiles(env)
  const { logins, contexts } = await survey(files)
  const wanted = context ?? currentContext(files)
  const name = loginNameOf(contexts.find((one) => one.name === wanted)?.context?.user)
  if (name !== undefined) return name
  // The keys can be removed after their contexts were deleted by hand.
  if (context && (logins.includes(context) || existsSync(loginFile(context, env)))) return context
  throw new CommandError(
    `${context ?? 'the current context'} is not a login: name one (logins: ${logins.join(', ') || 'none'})`,
  )
}

export async function unregister(name: string, env: Environment): Promise<void> {
  const files = kubeconfigFiles(env)
  const { contexts } = await survey(files)
  await removeLogin(loginFile(name, env))
  const own = contexts.filter((one) => loginNameOf(one.context?.user) === name).map((one) => one.name!)
  for (const file of files) await editKubeconfig(file, (text) => withoutLogin(text, file, name, own))
}

function currentContext(files: string[]): string | undefined {
  try {
    return selectContext(files, undefined).name
  } catch {
    // The caller lists the logins instead.
    return undefined
  }
}

/** Points the login's clusters to another port, in those of the files that have them. */
export async function movePort(profile: string, port: number, files: string[]): Promise<void> {
  const name = loginNameAt(profile)
  for (const file of files.filter((one) => existsSync(one)))
    await editKubeconfig(file, (text) => withPort(text, file, name, port))
}
