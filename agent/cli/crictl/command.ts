import { existsSync } from 'node:fs'
import { type JsonValue, toJson } from '@bufbuild/protobuf'
import { declareDataDirectory } from '../../framework/command/running-node.ts'
import { parseTime, timeForms } from '../../framework/command/time.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../../framework/command.ts'
import { readLog } from '../../worker/log/log-reader.ts'
import { isNotFound } from '../../worker/runtime/connection.ts'
import {
  ContainerState,
  ContainerStatusSchema,
  PodSandboxStatusSchema,
} from '../../worker/runtime/generated/cri/api_pb.ts'
import { images, pods, ps, stats } from './lists.ts'
import { callOptions, fullId, type RuntimeFlags, withRuntime } from './runtime.ts'

const logs: Subcommand<RuntimeFlags & { follow?: boolean; timestamps?: boolean; tail?: string; since?: string }> = {
  name: 'logs',
  summary: "print a container's log",
  examples: { 'skein crictl logs -f --tail 20 3f9a1c0b': 'Print the last 20 lines, and then follow the log.' },
  declare(command) {
    command
      .argument('<id>', 'a container ID, or its first digits')
      .option('-f, --follow', 'keep printing until the container exits')
      .option('-t, --timestamps', 'print the time of each line')
      .option('--tail <lines>', 'start this many lines before the end')
      .option('--since <time>', 'start at a time, or a duration such as 10m ago')
  },
  run(flags, [id = '']) {
    const { follow = false, timestamps = false, tail = '-1', since } = flags
    if (!/^(?:-1|\d+)$/.test(tail)) throw new CommandError(`--tail ${tail}: expected a number of lines`, usageStatus)
    const tailLines = tail === '-1' ? undefined : Number(tail)
    const sinceMs = since ? parseTime(since, new Date()) : undefined
    if (since && sinceMs === undefined) throw new CommandError(`--since ${since}: expected ${timeForms}`, usageStatus)
    return withRuntime(flags, async ({ runtime }) => {
      const containerId = fullId(id, 'container', (await runtime.listContainers({}, callOptions)).containers)
      const status = async () => (await runtime.containerStatus({ containerId }, callOptions)).status
      const file = (await status())?.logPath
      if (!file || !existsSync(file))
        throw new CommandError(`container ${id} has no log: see skein crictl inspect ${id}`)
      const isRunning = () =>
        status().then(
          (current) => current?.state === ContainerState.CONTAINER_RUNNING,
          (error) => (isNotFound(error) ? false : Promise.reject(error)),
        )
      for await (const bytes of readLog({ file, follow, timestamps, tailLines, sinceMs, isRunning })) {
        const error = await new Promise<NodeJS.ErrnoException | null | undefined>((done) =>
          process.stdout.write(bytes, done),
        )
        if (error?.code === 'EPIPE') return
        if (error) throw error
      }
    })
  },
}

const allFields = { alwaysEmitImplicit: true }

/** The CRI's `info` maps keys to JSON text, and its times are nanoseconds since the epoch. */
function inspection(status: JsonValue, info: Record<string, string>): string {
  const fields = Object.entries(Object(status)).map(([key, value]) => {
    if (!key.endsWith('At')) return [key, value]
    return [key, value === '0' ? null : new Date(Number(value) / 1e6)]
  })
  const details = Object.entries(info).map(([key, text]) => [key, text.startsWith('{') ? JSON.parse(text) : text])
  return JSON.stringify({ status: Object.fromEntries(fields), ...Object.fromEntries(details) }, null, 2)
}

const inspect: Subcommand<RuntimeFlags> = {
  name: 'inspect',
  summary: "print a container's status and configuration as JSON",
  examples: { 'skein crictl inspect 3f9a1c0b': 'Show the exit code, mounts and environment of a container.' },
  declare: (command) => command.argument('<id>', 'a container ID, or its first digits'),
  run: (flags, [id = ''], { print }) =>
    withRuntime(flags, async ({ runtime }) => {
      const containerId = fullId(id, 'container', (await runtime.listContainers({}, callOptions)).containers)
      const { status, info } = await runtime.containerStatus({ containerId, verbose: true }, callOptions)
      print(inspection(toJson(ContainerStatusSchema, status!, allFields), info))
    }),
}

const inspectPod: Subcommand<RuntimeFlags> = {
  name: 'inspectp',
  summary: "print a pod sandbox's status and configuration as JSON",
  examples: { 'skein crictl inspectp 7d2e41aa': 'Show the IP address and namespaces of a pod.' },
  declare: (command) => command.argument('<id>', 'a pod ID, or its first digits'),
  run: (flags, [id = ''], { print }) =>
    withRuntime(flags, async ({ runtime }) => {
      const podSandboxId = fullId(id, 'pod', (await runtime.listPodSandbox({}, callOptions)).items)
      const { status, info } = await runtime.podSandboxStatus({ podSandboxId, verbose: true }, callOptions)
      print(inspection(toJson(PodSandboxStatusSchema, status!, allFields), info))
    }),
}

export const command: CommandGroup = {
  isLocal: true,
  description: "These are crictl's common read-only commands. They query the container runtime directly.",
  declare(group) {
    declareDataDirectory(group)
    group.option('--container-runtime-endpoint <socket>', 'the socket of an external container runtime')
  },
  subcommands: [ps, pods, images, stats, logs, inspect, inspectPod].map((subcommand) => ({
    ...subcommand,
    configured: ['container-runtime-endpoint'],
  })),
}
