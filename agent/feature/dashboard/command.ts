import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import type { OpenedPage } from './rpc.ts'

interface Flags extends RunningNodeFlags {
  listen?: string
  user?: string
  group?: string[]
  close?: boolean
}

export const command: CommandModule<Flags> = {
  declare(command) {
    declareDataDirectory(command)
    command
      .option('--listen <address>', 'where it is served from now on, such as 0.0.0.0:6480; at first 127.0.0.1:6480')
      .option('--user <name>', 'whom the link signs in')
      .option('--group <names...>', 'groups of that user; without --user and --group an administrator')
      .option('--close', 'stop serving the page, and end its sessions')
  },
  async run(flags, _args, context) {
    const isJson = context.output === 'json'
    if (flags.close) {
      if ((flags.listen ?? flags.user ?? flags.group) !== undefined) {
        throw new CommandError('--close goes without --listen, --user and --group', usageStatus)
      }
      await askNode(flags, 'page-close')
      context.print(isJson ? JSON.stringify({ links: [] }) : 'this node serves no page now')
      return 0
    }
    const { listen, user = 'admin' } = flags
    const groups = flags.group ?? (user === 'admin' ? ['system:masters'] : [])
    const opened = await askNode<OpenedPage>(flags, 'page-open', { listen, user, groups })
    context.print(isJson ? JSON.stringify(opened, undefined, 2) : pageText(opened, user))
    return 0
  },
}

function pageText({ links, fingerprint }: OpenedPage, user: string): string {
  const { hostname, port } = new URL(links[0]!)
  const advice = fingerprint
    ? `Its certificate is the cluster's own, so the browser asks. Compare its SHA-256:\n${fingerprint}`
    : `From another machine: ssh -L ${port || 80}:${hostname}:${port || 80} to this one, or skein page --listen 0.0.0.0`
  return [...links, '', `It signs in as ${user}, once, within five minutes.`, advice].join('\n')
}
