import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { watchAddresses } from '../../../../../mesh/swarm/address-watch.ts'
import { untilSignal } from '../../../../framework/command/signal.ts'
import { type CommandContext, CommandError } from '../../../../framework/command.ts'
import type { Cidr } from '../../../../network/address/address.ts'
import { isPodLink } from '../../../../network/netlink/device-names.ts'
import { Capture } from './capture.ts'
import { createDialler } from './dialler.ts'
import { DirectoryCache } from './directory-cache.ts'
import { Listeners } from './listeners.ts'
import { readProfile } from './profile.ts'
import { Uplink } from './uplink.ts'

interface ClientOptions {
  file: string
  excluded: Cidr[]
  hasDns: boolean
  dashboardPort?: number
  cacheDirectory: string
}

const defaultDashboardPort = 6480

/** Runs until a signal arrives. Throws CommandError when the cluster refuses the profile. */
export async function runClient(options: ClientOptions, context: CommandContext): Promise<void> {
  const { log } = context
  const profile = await readProfile(options.file)
  if (process.geteuid!() !== 0) throw new CommandError('skein connect needs root to add its routes: run it with sudo')
  if (statSync(options.file).mode & 0o004)
    log.warn(`every user can read the keys in ${options.file}: run chmod 600 on it`)
  const cache = new DirectoryCache(options.cacheDirectory, profile, log)
  const directory = await cache.read()
  const listeners = new Listeners((request) => uplink.open(request), log)
  const dashboard = `http://127.0.0.1:${await listenForDashboard(listeners, options.dashboardPort)}`
  const capture = new Capture({ ...options, ports: await listeners.listen(), log })
  const report = (event: object, text: string) =>
    context.print(context.output === 'json' ? JSON.stringify(event) : text)
  let hasConnected = false
  let lastReason: string | undefined
  const uplink: Uplink = new Uplink({
    profile: { ...profile, directory },
    createDialler: (known) => createDialler(profile.keyPair, known, log),
    updated(welcome) {
      cache.save(welcome.directory)
      capture.apply(welcome.network)
    },
    connected({ user, node, network }, path) {
      const usage = [
        `  API        kubectl --kubeconfig ${resolve(options.file)}`,
        `  Dashboard  ${dashboard} (sign in with the same file)`,
        `  Services   ${options.hasDns ? `NAME.NAMESPACE.svc.${network.domain}` : 'by their ClusterIP'}`,
        'Press Ctrl-C to disconnect.',
      ]
      const lines = [`Connected to ${node} as ${user} (${path}).`, ...(hasConnected ? [] : usage)]
      report({ event: 'connected', user, node, path, dashboard, ...network }, lines.join('\n'))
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
    capture.reportOverlaps()
  }
  const unwatch = watchAddresses(networkChanged, (name) => name !== capture.device && !isPodLink(name))
  void untilSignal().then(() => uplink.stop())
  try {
    await uplink.run()
  } finally {
    unwatch()
    listeners.close()
    await cache.flush()
    capture.close()
  }
}

function listenForDashboard(listeners: Listeners, port: number | undefined): Promise<number> {
  return listeners.listenForDashboard(port ?? defaultDashboardPort).catch(() => {
    if (port === undefined) return listeners.listenForDashboard(0)
    throw new CommandError(`--dashboard-port ${port}: the port is in use, choose another`)
  })
}
