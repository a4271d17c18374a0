import type { Command } from 'commander'
import { printable } from '../../../../mesh/logger/printable.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { listPublishedCall, setPublishedCall } from './rpc.ts'

interface Flags extends RunningNodeFlags {
  namespace: string
}

function declareObject(command: Command): Command {
  return command
    .argument('<object>', 'ingress/NAME or service/NAME')
    .option('-n, --namespace <name>', 'namespace of the object', 'default')
}

const add: Subcommand<Flags> = {
  name: 'add',
  summary: 'publish an Ingress or Service through a public host',
  description:
    'The command waits for the reverse tunnel. The exit status is 1 if the object cannot be reached through it.',
  examples: {
    'skein publish add ingress/shop': 'Publish all hosts of the Ingress on ports 80 and 443.',
    'skein publish add service/git 2222:22 -n tools': 'Forward port 2222 of the public host to port 22 of the Service.',
  },
  declare(command) {
    declareObject(command).argument(
      '[as...]',
      'host names, or ports such as 2222:22 (default: all that the object has)',
    )
  },
  async run(flags, [object = '', ...hostsOrPorts], context) {
    const as = hostsOrPorts.join() || 'true'
    const state = await askNode(flags, setPublishedCall, { object, namespace: flags.namespace, as })
    printResult(context, state, `${state.object}: ${printable(state.status)}`)
    return state.isReached ? 0 : 1
  },
}

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the published objects of all namespaces, with their state',
  examples: { 'skein publish list': 'Show whether each published object can be reached.' },
  async run(flags, _args, context) {
    const { published } = await askNode(flags, listPublishedCall)
    const rows = published.map(({ namespace, object, status }) => [namespace, object, status])
    printResult(
      context,
      published,
      rows.length === 0 ? 'nothing is published' : tableText(['NAMESPACE', 'OBJECT', 'STATE'], rows),
    )
    return 0
  },
}

const remove: Subcommand<Flags> = {
  name: 'remove',
  summary: 'stop publishing an Ingress or Service',
  description: 'Open connections through the public host are closed.',
  examples: { 'skein publish remove ingress/shop': 'Stop publishing all hosts of the Ingress.' },
  declare: declareObject,
  async run(flags, [object = ''], context) {
    const state = await askNode(flags, setPublishedCall, { object, namespace: flags.namespace })
    printResult(context, state, `${state.object}: ${printable(state.status)}`)
    return 0
  },
}

const key: Subcommand<RunningNodeFlags> = {
  name: 'key',
  summary: 'print the public key by which a rendezvous allows this cluster to publish',
  examples: { 'skein publish key': 'Print the key. It is the same on every node, and it is not a secret.' },
  async run(flags, _args, context) {
    const { key } = await askNode(flags, listPublishedCall)
    printResult(context, { key }, key)
    return 0
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [add, list, remove, key] }
