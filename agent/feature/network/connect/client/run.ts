import { statSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { isWindows } from '../../../../../mesh/file/platform.ts'
import { watchAddresses } from '../../../../../mesh/swarm/address-watch.ts'
import { untilSignal } from '../../../../framework/command/signal.ts'
import { type CommandContext, CommandError } from '../../../../framework/command.ts'
import { isClientBuild } from '../../../../framework/release.ts'
import type { Cidr } from '../../../../network/address/address.ts'
import { isPodLink } from '../../../../network/netlink/device-names.ts'
import { Capture } from './capture.ts'
import { createDialler } from './dialler.ts'
import { DirectoryCache, defaultCacheDirectory } from './directory-cache.ts'
import { Listeners } from './listeners.ts'
import { serveApiOnLoopback } from './loopback-api.ts'
import { readProfile } from './profile.ts'
import { Uplink } from './uplink.ts'

interface ClientOptions {
  file: string
  context?: string
  excluded: Cidr[]
  hasDns: boolean
  dashboardPort?: number
  cacheDirectory?: string
}

const defaultDashboardPort = 6480

/** Runs until a signal arrives. Throws CommandError when the cluster refuses the profile. */
export async function runClient(options: ClientOptions, context: CommandContext): Promise<void> {
  const { log } = context
  const profile = await readProfile(options.file, options.context)
  const canRoute = !isClientBuild && process.geteuid!() === 0
  if (!canRoute && options.excluded.length > 0) log.warn('--exclude has no effect, because no routes are added')
  if (!isWindows && statSync(options.file).mode & 0o004)
    log.warn(`every user can read the keys in ${options.file}: run chmod 600 on it`)
  const { cacheDirectory = defaultCacheDirectory(process.env) } = options
  const cache = new DirectoryCache(cacheDirectory, profile, log)
  const directory = await cache.read()
  const listeners = new Listeners((request) => uplink.open(request), log)
  const dashboard = `http://127.0.0.1:${await listenForDashboard(listeners, options.dashboardPort)}`
  const capture = canRoute ? new Capture({ ...options, ports: await listeners.listen(), log }) : undefined
  const overrides = resolve(cacheDirectory, `${profile.keyPair.publicKey.toString('hex', 0, 6)}.kubeconfig`)
  if (!canRoute) await serveApiOnLoopback(listeners, profile.apis, overrides)
  const kubeconfig = [canRoute ? [] : overrides, resolve(options.file)].flat().join(delimiter)
  const setVariable = `${isWindows ? '$env:' : 'export '}KUBECONFIG="${kubeconfig}"`
  const report = (event: object, text: string) =>
    context.print(context.output === 'json' ? JSON.stringify(event) : text)
  let hasConnected = false
  let lastReason: string | undefined
  const uplink: Uplink = new Uplink({
    profile: { ...profile, directory },
    createDialler: (known) => createDialler(profile.keyPair, known, log),
    updated(welcome) {
      cache.save(welcome.directory)
      capture?.apply(welcome.network)
    },
    connected({ user, node, network }, path) {
      const services = options.hasDns ? `NAME.NAMESPACE.svc.${network.domain}` : 'by their ClusterIP'
      const usage = [
        `  API        ${canRoute ? `kubectl --kubeconfig ${kubeconfig}` : setVariable}`,
        `  Dashboard  ${dashboard} (sign in with the same file)`,
        `  Services   ${canRoute ? services : 'need root and the full skein on Linux; use kubectl port-forward'}`,
        'Press Ctrl-C to disconnect.',
      ]
      const lines = [`Connected to ${node} as ${user} (${path}).`, ...(hasConnected ? [] : usage)]
      report({ event: 'connected', user, node, path, dashboard, kubeconfig, ...network }, lines.join('\n'))
      hasConnected = true
      lastReason = undefined
    },
    disconnected(reason) {
      const hint = hasConnected ? '' : ' If this continues, check that skein connect list on a node shows this profile.'
      if (reason !== lastReason)
        report({ event: 'disconnected', reason }, `Not connected: ${reason}. Trying again.${hint}`)
      lastReason = reason
    },
  })
  const networkChanged = () => {
    uplink.networkChanged()
    capture?.reportOverlaps()
  }
  const unwatch = isClientBuild
    ? undefined
    : watchAddresses(networkChanged, (name) => name !== capture?.device && !isPodLink(name))
  void untilSignal().then(() => uplink.stop())
  try {
    await uplink.run()
  } finally {
    unwatch?.()
    listeners.close()
    await cache.flush()
    capture?.close()
  }
}

function listenForDashboard(listeners: Listeners, port: number | undefined): Promise<number> {
  return listeners.listenFor({ type: 'dashboard' }, port ?? defaultDashboardPort).catch(() => {
    if (port === undefined) return listeners.listenFor({ type: 'dashboard' }, 0)
    throw new CommandError(`--dashboard-port ${port}: the port is in use, choose another`)
  })
}
