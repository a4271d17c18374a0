/** The rows of `skein check` for the host's settings. */

import { join } from 'node:path'
import { degraded, ok } from '../../framework/command/check-result.ts'
import type { RequirementResult } from '../../framework/feature.ts'
import { readOptional } from '../../network/pod-network/sysctl-files.ts'
import {
  type FoundSetting,
  type KernelSetting,
  readEarlierValues,
  readKernelSettings,
} from '../settings/kernel-settings.ts'
import { exemptionFile, hasNeedrestart, needrestartRule } from '../settings/needrestart.ts'

const costs: Record<KernelSetting['item'], string> = {
  inotify: 'with many pods, programs fail with "too many open files"',
  'neighbour table': 'with many pods or local clients, packets are dropped',
  'process IDs': 'with many pods, processes cannot start',
  overcommit: 'programs that fork with much memory, such as Redis, can fail',
  'kernel panic': 'after a kernel fault, this server stays down until somebody restarts it',
}

const listed = (settings: FoundSetting[], field: 'current' | 'value'): string =>
  settings.map((setting) => `${setting.name}=${setting[field]}`).join(', ')

function checkKernelSettings(isPending: boolean, isOwner: boolean, root: string): RequirementResult[] {
  return [...Map.groupBy(readKernelSettings(root), ({ item }) => item)].map(([item, settings]) => {
    const low = settings.filter(({ isEnough }) => !isEnough)
    if (low.length === 0) return ok(item, listed(settings, 'current'))
    const chosenIn = low.find((setting) => setting.chosenIn !== undefined)?.chosenIn
    if (isPending && chosenIn === undefined) return ok(item, `the node will set ${listed(low, 'value')}`)
    const place = chosenIn ? `in ${chosenIn}` : isOwner ? 'with sysctl' : 'on the host whose kernel this node shares'
    return degraded(item, listed(low, 'current'), `${costs[item]}; set ${listed(low, 'value')} ${place}`)
  })
}

function checkNeedrestart(isPending: boolean, root: string): RequirementResult {
  const [item, rule] = ['needrestart', needrestartRule(root)]
  if (!hasNeedrestart(root)) return ok(item, 'not installed')
  if (rule) return ok(item, `${rule.isOwn ? 'does not restart the agent' : 'follows your own rule'} (${rule.file})`)
  if (isPending) return ok(item, `the node will exempt itself in ${exemptionFile}`)
  const cost = `updates of libraries restart the agent at any time; restart the node once, which writes ${exemptionFile}`
  return degraded(item, 'restarts the agent', cost)
}

function checkNameServers(root: string): RequirementResult {
  const serversIn = (file: string): string[] =>
    [...(readOptional(join(root, file)) ?? '').matchAll(/^nameserver[ \t]+(\S+)/gm)].map(([, address]) => address!)
  const ofHost = serversIn('etc/resolv.conf')
  const isStub = ofHost.includes('127.0.0.53')
  const servers = isStub ? serversIn('run/systemd/resolve/resolv.conf') : ofHost
  const source = isStub ? 'systemd-resolved' : '/etc/resolv.conf'
  return servers.length > 0
    ? ok('name servers', `${servers.join(', ')} (from ${source})`)
    : degraded('name servers', `none in ${source}`, 'pods may resolve only names of the cluster; add a name server')
}

/** This command has set its own limit in the same way as the agent. */
function checkCoreDumps(root: string): RequirementResult {
  const limit = /^Max\score\sfile\ssize +(\S+)/m.exec(readOptional(join(root, 'proc/self/limits')) ?? '')?.[1]
  const pattern = readOptional(join(root, 'proc/sys/kernel/core_pattern')) ?? ''
  if (!pattern.startsWith('@') && (limit === '1' || (limit === '0' && !pattern.startsWith('|'))))
    return ok('core dumps', 'off')
  const cost = "a crash of the ingress proxy or of restic can write keys to disk; set kernel.core_pattern to 'core'"
  return degraded('core dumps', 'off for the agent, but not for the programs that it starts', cost)
}

/** @param isOwner whether a node here may change the host's settings */
export function checkHostSettings(isOwner: boolean, root = '/'): RequirementResult[] {
  const isPending = isOwner && readEarlierValues(root) === undefined
  return [
    checkCoreDumps(root),
    ...checkKernelSettings(isPending, isOwner, root),
    checkNeedrestart(isPending, root),
    checkNameServers(root),
  ]
}
