import { type DescMessage, type MessageShape, toJson } from '@bufbuild/protobuf'
import type { Command } from 'commander'
import { RE2JS } from 're2js'
import { humanDuration } from '../../../api/codec/printer/text.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type Subcommand, usageStatus } from '../../framework/command.ts'
import {
  ContainerSchema,
  ContainerStatsSchema,
  type CpuUsage,
  ImageSchema,
  PodSandboxSchema,
} from '../../worker/runtime/generated/cri/api_pb.ts'
import { callOptions, type RuntimeFlags, withRuntime } from './runtime.ts'

type ListFlags = RuntimeFlags & { quiet?: boolean; name?: string; namespace?: string }

/** Indexed by the CRI's enumerations. */
const containerStates = ['Created', 'Running', 'Exited', 'Unknown']
const podStates = ['Ready', 'NotReady']

const podLabel = 'io.kubernetes.pod.name'
const namespaceLabel = 'io.kubernetes.pod.namespace'

const shortId = (id = ''): string => id.replace('sha256:', '').slice(0, 13)
const megabytes = (bytes: bigint | undefined): string =>
  bytes === undefined ? '-' : `${(Number(bytes) / 1e6).toFixed(1)}MB`
const age = (createdNs: bigint): string => humanDuration(Date.now() - Number(createdNs) / 1e6)
const newestFirst = (a: { createdAt: bigint }, b: { createdAt: bigint }): number => Number(b.createdAt - a.createdAt)

function declareFilters(command: Command): Command {
  return command
    .option('-q, --quiet', 'print only IDs')
    .option('--name <pattern>', 'filter by name, with a regular expression')
    .option('-n, --namespace <pattern>', 'filter by namespace, with a regular expression')
}

function filterOf(flags: ListFlags): (name?: string, namespace?: string) => boolean {
  const [names, namespaces] = (['name', 'namespace'] as const).map((flag) => {
    try {
      return RE2JS.compile(flags[flag] ?? '')
    } catch {
      throw new CommandError(`--${flag} ${flags[flag]}: expected a regular expression, such as ^web`, usageStatus)
    }
  })
  return (name = '', namespace = '') => names!.matcher(name).find() && namespaces!.matcher(namespace).find()
}

interface List<Schema extends DescMessage> {
  /** The field of the CRI's response. */
  field: string
  schema: Schema
  items: MessageShape<Schema>[]
  /** Printed instead of the table. */
  ids?: false | string[]
}

function printList<Schema extends DescMessage>(
  { print, output }: CommandContext,
  { field, schema, items, ids }: List<Schema>,
  table: string,
): void {
  if (output === 'json')
    print(JSON.stringify({ [field]: items.map((item) => toJson(schema, item, { alwaysEmitImplicit: true })) }))
  else for (const line of ids || [table]) print(line)
}

export const ps: Subcommand<ListFlags & { all?: boolean; pod?: string }> = {
  name: 'ps',
  summary: 'list containers',
  examples: { 'skein crictl ps -a': 'List all containers, including those that have exited.' },
  declare(command) {
    declareFilters(command)
      .option('-a, --all', 'include containers that are not running')
      .option('-p, --pod <id>', 'filter by pod ID')
  },
  run: (flags, _args, context) =>
    withRuntime(flags, async ({ runtime }) => {
      const matches = filterOf(flags)
      const items = (await runtime.listContainers({}, callOptions)).containers
        .filter(({ state }) => flags.all || containerStates[state] === 'Running')
        .filter(
          ({ metadata, labels, podSandboxId }) =>
            matches(metadata?.name, labels[namespaceLabel]) && podSandboxId.startsWith(flags.pod ?? ''),
        )
        .sort(newestFirst)
      const heads = ['CONTAINER', 'IMAGE', 'AGE', 'STATE', 'NAME', 'ATTEMPT', 'POD ID', 'POD', 'NAMESPACE']
      const rows = items.map(({ id, image, imageRef, createdAt, state, metadata, podSandboxId, labels }) => [
        shortId(id),
        image?.userSpecifiedImage || shortId(imageRef.split('@').at(-1)),
        age(createdAt),
        containerStates[state] ?? 'Unknown',
        metadata?.name ?? '-',
        String(metadata?.attempt ?? 0),
        shortId(podSandboxId),
        labels[podLabel] ?? '-',
        labels[namespaceLabel] ?? '-',
      ])
      const ids = flags.quiet && items.map(({ id }) => id)
      printList(context, { field: 'containers', schema: ContainerSchema, items, ids }, tableText(heads, rows))
    }),
}

export const pods: Subcommand<ListFlags> = {
  name: 'pods',
  summary: 'list pod sandboxes',
  examples: { 'skein crictl pods --namespace shop': 'List the pods of a namespace on this node.' },
  declare: declareFilters,
  run: (flags, _args, context) =>
    withRuntime(flags, async ({ runtime }) => {
      const matches = filterOf(flags)
      const items = (await runtime.listPodSandbox({}, callOptions)).items
        .filter(({ metadata }) => matches(metadata?.name, metadata?.namespace))
        .sort(newestFirst)
      const heads = ['POD ID', 'AGE', 'STATE', 'NAME', 'NAMESPACE', 'ATTEMPT']
      const rows = items.map(({ id, createdAt, state, metadata }) => [
        shortId(id),
        age(createdAt),
        podStates[state] ?? 'Unknown',
        metadata?.name ?? '-',
        metadata?.namespace ?? '-',
        String(metadata?.attempt ?? 0),
      ])
      const ids = flags.quiet && items.map(({ id }) => id)
      printList(context, { field: 'items', schema: PodSandboxSchema, items, ids }, tableText(heads, rows))
    }),
}

export const images: Subcommand<ListFlags> = {
  name: 'images',
  summary: 'list images',
  examples: { 'skein crictl images': 'List the images in the container runtime.' },
  declare: (command) => command.option('-q, --quiet', 'print only IDs'),
  run: (flags, _args, context) =>
    withRuntime(flags, async (connection) => {
      const { images: items } = await connection.images.listImages({}, callOptions)
      const rows = items.flatMap(({ id, repoTags, size }) =>
        (repoTags.length > 0 ? repoTags : ['<none>']).map((name) => [name, shortId(id), megabytes(size)]),
      )
      const ids = flags.quiet && items.map(({ id }) => id)
      printList(
        context,
        { field: 'images', schema: ImageSchema, items, ids },
        tableText(['IMAGE', 'IMAGE ID', 'SIZE'], rows.sort()),
      )
    }),
}

export const stats: Subcommand<RuntimeFlags> = {
  name: 'stats',
  summary: 'show the resource usage of running containers',
  examples: { 'skein crictl stats': 'Measure for one second. 100% is one CPU core.' },
  run: (flags, _args, context) =>
    withRuntime(flags, async ({ runtime }) => {
      const sample = async () => (await runtime.listContainerStats({}, callOptions)).stats.filter(({ cpu }) => cpu)
      const before = new Map((await sample()).map(({ attributes, cpu }) => [attributes?.id, cpu]))
      await Bun.sleep(1000)
      const items = await sample()
      const heads = ['CONTAINER', 'NAME', 'POD', 'CPU %', 'MEMORY', 'DISK']
      const rows = items.map(({ attributes, cpu, memory, writableLayer }) => [
        shortId(attributes?.id),
        attributes?.metadata?.name ?? '-',
        attributes?.labels[podLabel] ?? '-',
        cpuPercent(before.get(attributes?.id), cpu),
        megabytes(memory?.workingSetBytes?.value),
        megabytes(writableLayer?.usedBytes?.value),
      ])
      printList(context, { field: 'stats', schema: ContainerStatsSchema, items }, tableText(heads, rows.sort()))
    }),
}

function cpuPercent(before: CpuUsage | undefined, after: CpuUsage | undefined): string {
  if (!before?.usageCoreNanoSeconds || !after?.usageCoreNanoSeconds || after.timestamp <= before.timestamp) return '-'
  const usedNs = after.usageCoreNanoSeconds.value - before.usageCoreNanoSeconds.value
  return ((100 * Number(usedNs)) / Number(after.timestamp - before.timestamp)).toFixed(2)
}
