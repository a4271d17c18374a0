import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { configDirectory } from '../../config/location.ts'
import { localKubeconfigCall } from '../../feature/applications/k3s/index.ts'
import { askNode } from '../../framework/command/running-node.ts'
import { CommandError, type CommandModule, type Examples } from '../../framework/command.ts'
import { type DataDirectory, dataDirectoryAt, defaultDataDirectory } from '../../framework/data-directory.ts'
import { type ClientName, openClients, requireClients } from '../../payload/client-programs.ts'
import { namesCluster, needsCluster } from './arguments.ts'

interface LocalNode {
  directory: DataDirectory
  /** The file of `--write-kubeconfig`. */
  sharedKubeconfig: string
  /** Why the configuration file could not be read. */
  problem?: Error
}

const examples: Record<ClientName, Examples> = {
  kubectl: {
    'skein kubectl get pods -A -o wide': 'List all pods.',
    'skein kubectl help': "Show kubectl's own help.",
  },
  helm: {
    'skein helm list -A': 'List the Helm releases.',
    'skein helm install shop ./chart': 'Install the chart in this folder.',
    'skein helm help': "Show Helm's own help.",
  },
}

export function clientCommand(name: ClientName): CommandModule<{ dataDir?: string }> {
  return {
    description: `All arguments except --data-dir go to ${name}. Without KUBECONFIG or --kubeconfig, root administers the cluster of this node, and other users get their ~/.kube/config or the file of --write-kubeconfig.`,
    examples: examples[name],
    configured: 'itself',
    declare(command) {
      command
        .argument('[arguments...]', `the arguments of ${name}`)
        .option('--data-dir <directory>', 'use the node with this data directory, even if KUBECONFIG is set')
    },
    async run({ dataDir }, args, { configFile }) {
      const clients = requireClients()
      const node = await findNode(dataDir, configFile)
      const env = { ...process.env }
      // Under its own name, the program must not ignore the file that users expect it to read.
      const prefersHome =
        basename(process.argv0) === name ||
        process.geteuid!() !== 0 ||
        !(node.problem || existsSync(node.directory.run))
      const hasOwn =
        env.KUBECONFIG || env.HELM_KUBEAPISERVER || (prefersHome && existsSync(join(homedir(), '.kube/config')))
      if (!namesCluster(args) && (dataDir !== undefined || configFile !== undefined || !hasOwn)) {
        env.KUBECONFIG = await kubeconfigOf(node).catch((error: Error) => {
          if (needsCluster(name, args)) throw error
          // Without a node, `config` creates ~/.kube/config. Any other command must not fall back to another cluster.
          return args[0] === 'config' && prefersHome ? '' : '/dev/null'
        })
      }
      const program = join(await openClients(clients, unpackDirectories(node.directory)), name)
      // The program replaces this process, so signals, the terminal and the exit code need no forwarding.
      return process.execve!(program, [program, ...args], env)
    },
  }
}

async function findNode(dataDir: string | undefined, configFile: string | undefined): Promise<LocalNode> {
  const sharedKubeconfig = join(configDirectory(), 'kubeconfig.yaml')
  const node = { directory: dataDirectoryAt(resolve(dataDir ?? defaultDataDirectory)), sharedKubeconfig }
  if (dataDir !== undefined) return node
  try {
    const { dataDirectoryOf, readConfiguration, unitSettings } = await import('../flags/node-settings.ts')
    const { settings } = readConfiguration(configFile, unitSettings())
    const directory = dataDirectoryAt(dataDirectoryOf(settings))
    return { directory, sharedKubeconfig: String(settings.get('write-kubeconfig') ?? sharedKubeconfig) }
  } catch (error) {
    return { ...node, problem: error as Error }
  }
}

async function kubeconfigOf({ directory, sharedKubeconfig, problem }: LocalNode): Promise<string> {
  if (process.geteuid!() !== 0) {
    if (isReadable(sharedKubeconfig)) return sharedKubeconfig
    throw new CommandError(
      'this user has no kubeconfig: use sudo, set KUBECONFIG, or save the output of sudo skein kubeconfig as ~/.kube/config',
    )
  }
  if (problem) throw problem
  await askNode({ dataDir: directory.root }, localKubeconfigCall).catch((error: Error) => {
    // A node that is still starting may already serve the API.
    if (!existsSync(directory.kubeconfig) || !existsSync(directory.adminSocket)) throw error
  })
  return directory.kubeconfig
}

function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK)
    return true
  } catch {
    // It is missing, or only for other users.
    return false
  }
}

/** Best first. kubectl is needed most when a disk is full, so the last one is in memory. */
function unpackDirectories({ payload }: DataDirectory): string[] {
  const uid = process.geteuid!()
  // sudo may keep HOME, and root must not run a program from another user's folder.
  const below = (base: string | undefined, path: string) =>
    base && isReadable(base) && statSync(base).uid === uid ? [resolve(base, path)] : []
  return [
    ...below(payload, 'clients'),
    ...below(process.env.XDG_CACHE_HOME, 'skein/bundled-clients'),
    ...below(homedir(), '.cache/skein/bundled-clients'),
    ...[tmpdir(), '/dev/shm'].map((base) => join(base, `skein-clients-${uid}`)),
  ]
}
