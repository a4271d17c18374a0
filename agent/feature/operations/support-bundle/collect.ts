/** Creates this node's report. It runs in a thread of the agent, or in the command if the agent cannot do it. */

import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { release } from '../../../framework/release.ts'
import { manifestPath } from '../../../payload/manifest.ts'
import { readAgentSettings } from './agent-settings.ts'
import { clusterReport } from './cluster-report.ts'
import { fileTail, journalTail, programOutput } from './host-text.ts'
import { loadRedactor } from './known-secrets.ts'
import { type LogLimits, maxLogBytes, type Report } from './report.ts'
import { StateReader } from './state-reader.ts'

export interface Collection extends LogLimits {
  directory: DataDirectory
  configFile?: string
  agentPid?: number
  /** The agent has just flushed its store. Otherwise a learner's newest Secrets may not be on disk at all. */
  isCurrent: boolean
  /** Where the agent logs, if not to the journal. */
  logFile?: string
  /** Additional JSON files by name, not yet redacted. */
  documents: Record<string, unknown>
}

/** By file name. A string is stored as text, and any other value as JSON. */
type Sources = Record<string, () => unknown>

export async function collectReport(collection: Collection, state?: StateReader): Promise<Report> {
  const { directory, configFile, agentPid, documents } = collection
  const settings = readAgentSettings(configFile, agentPid)
  const report: Report = { files: {}, notes: [] }
  const sources: Sources = {
    ...Object.fromEntries(Object.entries(documents).map(([name, value]) => [name, () => value])),
    'settings.json': () => ({ commandLine: settings.commandLine, configuration: settings.configuration }),
    ...hostSources(directory),
    ...(collection.logBytes >= 1 ? logSources(collection) : {}),
  }
  const entries = Object.entries(sources)
  const results = await Promise.allSettled(entries.map(async ([, read]) => read()))
  // Loaded after the logs were read, so that it knows the Secrets that were created meanwhile.
  const redactor = await loadRedactor(directory, settings, state)
  for (const [index, result] of results.entries()) {
    const [name] = entries[index]!
    if (result.status === 'rejected') report.notes.push(redactor.text(`no ${name}: ${result.reason.message}`))
    else if (typeof result.value === 'string') report.files[name] = redactor.text(result.value)
    else report.files[name] = redactor.json(result.value)
  }
  if (!redactor.isComplete || !collection.isCurrent) {
    // The agent is written to keep secrets out of its log, but containerd quotes the commands of pods.
    delete report.files['containerd.log']
    report.notes.push('some Secrets may be unknown to the redaction: containerd.log is omitted; review agent.log')
  }
  return report
}

export async function collectCluster({ directory, configFile, agentPid }: Collection): Promise<Report> {
  const state = new StateReader(directory)
  return clusterReport(state, await loadRedactor(directory, readAgentSettings(configFile, agentPid), state))
}

const errorText = ({ message }: Error): string => `[${message}]\n`

function logSources({ directory, agentPid, logFile, sinceMs, logBytes }: Collection): Sources {
  const limits = { sinceMs, logBytes: Math.floor(Math.min(logBytes, maxLogBytes)) }
  return {
    'agent.log'() {
      const stderr = `/proc/${agentPid}/fd/2`
      const file = logFile ?? (agentPid && statSync(stderr, { throwIfNoEntry: false })?.isFile() ? stderr : undefined)
      return file ? fileTail(file, limits) : journalTail(['--unit=skein.service'], limits)
    },
    'containerd.log': () => fileTail(join(directory.worker, 'containerd.log'), limits),
    // Unlike --dmesg, this includes earlier boots.
    'kernel.log': () => journalTail(['--priority=warning', '_TRANSPORT=kernel'], limits).catch(errorText),
  }
}

/** The output of each command below its command line. */
async function transcript(commands: (string | string[])[]): Promise<string> {
  const sections = commands.map(async (command) => {
    const words = typeof command === 'string' ? command.split(' ') : command
    return `$ ${words.join(' ')}\n${await programOutput(words).catch(errorText)}`
  })
  return (await Promise.all(sections)).join('\n')
}

function hostSources({ root, payload }: DataDirectory): Sources {
  const packed = (name: string) => join(payload, 'current', name)
  return {
    async 'versions.json'() {
      const manifest = Bun.file(packed(manifestPath))
      const packages: { name: string; version: string }[] = (await manifest.exists())
        ? (await manifest.json()).packages
        : []
      return { collectedBy: release, bundled: Object.fromEntries(packages.map(({ name, version }) => [name, version])) }
    },
    // Process lists and mount options are left out, because they can contain passwords.
    'host.txt': () =>
      transcript([
        'date -Iseconds',
        'uname -a',
        'nproc',
        'head -n 60 /etc/os-release /proc/uptime /proc/loadavg /proc/meminfo /proc/pressure/cpu /proc/pressure/io /proc/pressure/memory',
        ['df', '-h', '--output=target,fstype,size,avail,pcent,ipcent', '/', root],
        'systemctl show skein.service --property=ActiveState,SubState,Result,NRestarts,ExecMainStatus',
      ]),
    'network.txt': () =>
      transcript([
        'ip -details -statistics address',
        'ip route show table all',
        'ip rule',
        'ip neighbour',
        'ss --listening --numeric --tcp --udp',
        'grep -E ^(nameserver|search|options) /etc/resolv.conf',
        'head -n 200 /proc/net/route /proc/net/snmp /proc/sys/net/ipv4/ip_forward /proc/sys/net/netfilter/nf_conntrack_count /proc/sys/net/netfilter/nf_conntrack_max',
      ]),
    'nftables.txt'() {
      const list = ['--terse', 'list', 'ruleset']
      if (!existsSync(packed('bin/nft'))) return programOutput(['nft', ...list])
      return programOutput([packed('bin/nft'), ...list], undefined, { LD_LIBRARY_PATH: packed('lib') })
    },
  }
}
