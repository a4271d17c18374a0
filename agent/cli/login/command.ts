import { resolve } from 'node:path'
import { apiPorts, loadProfileReader } from '../../feature/network/connect/index.ts'
import { printResult } from '../../framework/command/print-result.ts'
import { untilSignal } from '../../framework/command/signal.ts'
import {
  CommandError,
  type CommandGroup,
  type CommandModule,
  type Subcommand,
  usageStatus,
} from '../../framework/command.ts'
import { kubeconfigFiles } from '../remote/kubeconfig-files.ts'
import { execApiVersion } from './entries.ts'
import { findLogin, movePort, register, unregister } from './registration.ts'
import { newLogin } from './stored-login.ts'
import { askTunnel, controlRequests, ownProgram, portOfServer, startTunnel } from './tunnel-client.ts'

const idleMs = 5 * 60_000
/** Shorter than `idleMs`, so that a long-running client asks again before the tunnel can have exited. */
const credentialLifetimeMs = 60_000
const storedProfile = 'the stored profile in ~/.kube/skein'

const add: Subcommand<{ context?: string }> = {
  name: 'add',
  summary: 'store a profile, and make it the current context of your kubeconfig',
  description:
    'kubectl, Helm, skein and skein dashboard then work in every terminal. A tunnel starts in the background when it is needed, and exits after five idle minutes. The other entries of your kubeconfig are kept.',
  examples: { 'skein login alice.kubeconfig': 'Use the cluster from this machine.' },
  declare(command) {
    command
      .argument('<file>', 'a profile from skein user add')
      .option('--context <name>', 'the context of the profile, if the file has several')
  },
  async run(flags, [source = ''], context) {
    const { env } = process
    const login = newLogin(await (await loadProfileReader()).readProfile(source, flags.context), source, env)
    // An outdated file must not replace a login that was renewed since.
    const upstream = await (await import('./upstream.ts')).openUpstream(source, env, flags.context)
    try {
      ;(await upstream.api(apiPorts.main)).destroy()
    } catch (error) {
      throw new CommandError(`nothing was changed: ${(error as Error).message}`)
    } finally {
      await upstream.close()
    }
    const { notes, ...registered } = await register(login, source, ownProgram(env), env)
    for (const note of notes) context.log.warn(note)
    const lines = [
      `Logged in. The current context of ${registered.kubeconfig} is now ${registered.context}.`,
      `The keys are stored in ${login.file}.`,
      'Try kubectl get pods, or skein dashboard.',
    ]
    return printResult(context, { ...registered, profile: login.file }, lines.join('\n'))
  },
}

const credential: Subcommand = {
  name: 'credential',
  summary: "start a login's tunnel, and print its credential; kubectl runs this",
  examples: { 'skein login credential alice.profile': 'Act as the exec credential plugin of a kubeconfig.' },
  declare: (command) => void command.argument('<file>', storedProfile),
  async run(_flags, [given = ''], context) {
    const { env } = process
    if (!env.KUBERNETES_EXEC_INFO) throw new CommandError('only kubectl runs this: use skein login FILE', usageStatus)
    const file = resolve(given)
    const wanted = portOfServer(JSON.parse(env.KUBERNETES_EXEC_INFO).spec?.cluster?.server)
    const { port, identity } = await askTunnel(file, wanted, controlRequests.ready, (at) => startTunnel(file, at, env))
    if (port !== wanted) {
      // kubectl has read its kubeconfig already, and a plugin cannot give it another address.
      await movePort(file, port, kubeconfigFiles(env))
      throw new CommandError(
        `another program has port ${wanted}, so the login's server is now https://127.0.0.1:${port}: repeat your command`,
      )
    }
    const status = {
      clientCertificateData: identity.cert,
      clientKeyData: identity.key,
      expirationTimestamp: new Date(Date.now() + credentialLifetimeMs).toISOString(),
    }
    context.print(JSON.stringify({ apiVersion: execApiVersion, kind: 'ExecCredential', status }))
    return 0
  },
}

const tunnel: Subcommand<{ port: string }> = {
  name: 'tunnel',
  summary: "run a login's tunnel until it is idle; it is started automatically",
  examples: { 'skein login tunnel alice.profile --port 24000': 'Run the tunnel in the foreground.' },
  declare(command) {
    command.argument('<file>', storedProfile).requiredOption('--port <port>', 'the port on 127.0.0.1')
  },
  async run(flags, [given = ''], context) {
    const [file, port] = [resolve(given), Number(flags.port)]
    if (!(Number.isInteger(port) && port >= 1 && port <= 65_535))
      throw new CommandError('--port must be a number from 1 to 65535', usageStatus)
    const [{ serveTunnel }, { openUpstream }] = await Promise.all([
      import('./tunnel-server.ts'),
      import('./upstream.ts'),
    ])
    const served = await serveTunnel({ file, port, idleMs, openUpstream: () => openUpstream(file, process.env) })
    const isListening = served !== undefined
    printResult(
      context,
      { port, isListening },
      isListening ? `Listening on 127.0.0.1:${port}.` : `Port ${port} is taken.`,
    )
    if (served) await Promise.race([served.ended, untilSignal()])
    return served ? 0 : 1
  },
}

export const command: CommandGroup = {
  subcommands: [add, credential, tunnel],
  defaultSubcommand: 'add',
  defaultTakesArgument: true,
}

export const logout: CommandModule = {
  description: 'It also stops the tunnel. Copies of the profile stay valid: skein connect remove revokes them.',
  examples: { 'skein logout': 'Remove the login of the current context.' },
  declare: (command) => void command.argument('[context]', 'a context of the login (default: the current context)'),
  preview: async (_flags, [name]) => [
    `delete this machine's keys and contexts of ${await findLogin(name, process.env)}`,
  ],
  async run(_flags, [name], context) {
    const login = await findLogin(name, process.env)
    await unregister(login, process.env)
    return printResult(context, { login }, `Logged out of ${login}.`)
  },
}
