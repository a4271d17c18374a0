import { createPrivateKey, X509Certificate } from 'node:crypto'
import { basename, dirname, resolve } from 'node:path'
import { startProgram } from '../../../mesh/program/program.ts'
import { Section } from './kubeconfig.ts'
import type { Environment } from './kubeconfig-files.ts'

export interface Credentials {
  cert?: string
  key?: string
  headers: Record<string, string | string[]>
  expiresMs: number
}

const pluginVersions = ['client.authentication.k8s.io/v1', 'client.authentication.k8s.io/v1beta1']
const maxPluginOutputBytes = 1 << 20
/** Another program may rotate a token file. */
const fileLifetimeMs = 60_000

/** Reads the credentials of a kubeconfig's user, and runs its exec plugin if it has no others. */
export async function credentialsOf(user: Section, cluster: Section, env: Environment): Promise<Credentials> {
  if (user.section('auth-provider'))
    throw user.invalid('auth-provider is not supported: use an exec plugin, such as kubelogin')
  for (const field of ['password', 'username'])
    if (user.text(field)) throw user.invalid(`the field ${field} is not supported: use a token or a certificate`)
  user.noteUnknown(
    'client-certificate',
    'client-certificate-data',
    'client-key',
    'client-key-data',
    'token',
    'tokenFile',
    'exec',
    'as',
    'as-uid',
    'as-groups',
    'as-user-extra',
    'extensions',
  )
  let cert = user.contents('client-certificate')
  let token = user.contents('tokenFile') ?? user.text('token')
  let expiresMs = Date.now() + fileLifetimeMs
  const plugin = user.section('exec')
  const hasLeftoverKey = !cert && (token ?? plugin) && (user.text('client-key') ?? user.text('client-key-data'))
  if (hasLeftoverKey) user.note('the client key is ignored, because there is no client certificate: remove the key')
  let key = hasLeftoverKey ? undefined : user.contents('client-key')
  if (plugin && !token && !cert) {
    const status = await runPlugin(plugin, cluster, env)
    token = status.text('token')
    cert = status.text('clientCertificateData')
    key = status.text('clientKeyData')
    if (!token && !cert) throw plugin.invalid('the plugin returned neither a token nor a certificate')
    expiresMs = Date.parse(status.text('expirationTimestamp') ?? '') || Infinity
  }
  if ((cert ?? key) !== undefined && !isKeyPair(cert, key))
    throw user.invalid('expected a client certificate and its key, both in PEM format')
  const headers = { ...impersonation(user), ...(token && { authorization: `Bearer ${token.trim()}` }) }
  if (/\P{ASCII}/u.test(token ?? '') || /\p{Cc}/u.test(Object.values(headers).join()))
    throw user.invalid('a token or name contains a line break or another invalid character')
  return { cert, key, headers, expiresMs }
}

function isKeyPair(cert = '', key = ''): boolean {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))
  } catch {
    // The caller reports it.
    return false
  }
}

function impersonation(user: Section): Credentials['headers'] {
  const extra = user.section('as-user-extra')
  const headers: [string, string | string[]][] = [
    ['impersonate-user', user.text('as') ?? ''],
    ['impersonate-uid', user.text('as-uid') ?? ''],
    ['impersonate-group', user.texts('as-groups')],
  ]
  for (const key of extra?.names ?? [])
    headers.push([`impersonate-extra-${encodeURIComponent(key)}`, extra!.texts(key)])
  return Object.fromEntries(headers.filter(([, value]) => value.length > 0))
}

/** Returns the status of the plugin's ExecCredential. There is no deadline, because a person may be signing in. */
async function runPlugin(plugin: Section, cluster: Section, env: Environment): Promise<Section> {
  plugin.noteUnknown('apiVersion', 'command', 'args', 'env', 'installHint', 'provideClusterInfo', 'interactiveMode')
  const [apiVersion = '', command, mode = 'IfAvailable'] = ['apiVersion', 'command', 'interactiveMode'].map((key) =>
    plugin.text(key),
  )
  if (!pluginVersions.includes(apiVersion)) throw plugin.invalid(`apiVersion must be ${pluginVersions.join(' or ')}`)
  if (!command) throw plugin.invalid('command is required')
  if (!['Never', 'IfAvailable', 'Always'].includes(mode))
    throw plugin.invalid('interactiveMode must be Never, IfAvailable or Always')
  const interactive = mode !== 'Never' && process.stdin.isTTY === true
  if (mode === 'Always' && !interactive) throw plugin.invalid(`${command} is interactive: run skein in a terminal`)
  const program = Bun.which(basename(command) === command ? command : resolve(dirname(plugin.file), command), {
    PATH: env.PATH,
  })
  if (!program) throw plugin.invalid(`${command} was not found: ${plugin.text('installHint') ?? 'install this plugin'}`)
  const spec = { interactive, ...(plugin.flag('provideClusterInfo') && { cluster: clusterInfo(cluster) }) }
  const child = startProgram([program, ...plugin.texts('args')], {
    env: {
      ...env,
      ...Object.fromEntries(plugin.sections('env').map((one) => [one.text('name'), one.text('value') ?? ''])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: 'ExecCredential', spec }),
    },
    stdin: interactive ? 'inherit' : 'ignore',
    maxBuffer: maxPluginOutputBytes,
  })
  // The parser's message could quote a token.
  const output = (await new Response(child.stdout).json().catch(() => null)) as Section['values'] | null
  if ((await child.exited) !== 0)
    throw plugin.invalid(`${command} failed (${child.signalCode ?? `exit status ${child.exitCode}`})`)
  const status = output?.apiVersion === apiVersion && new Section(plugin.file, command, output).section('status')
  if (!status) throw plugin.invalid(`${command} did not print an ExecCredential of ${apiVersion}`)
  return status
}

function clusterInfo(cluster: Section): object {
  const { extensions: _extensions, 'certificate-authority': _file, ...fields } = cluster.values
  const ca = cluster.contents('certificate-authority')
  return {
    ...fields,
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    config: cluster.extension('client.authentication.k8s.io/exec'),
  }
}
