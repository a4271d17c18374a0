/** The commands for the witness's own host, which is no node. */
import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import type { Command } from 'commander'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { WitnessClient } from '../../../../mesh/pair/witness-client.ts'
import { defaultWitnessPort } from '../../../../mesh/pair/witness-protocol.ts'
import type { WitnessServer } from '../../../../mesh/pair/witness-server.ts'
import { runProgram } from '../../../../mesh/program/program.ts'
import { type Endpoint, formatEndpoint } from '../../../../mesh/swarm/endpoint.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { untilSignal } from '../../../framework/command/signal.ts'
import { CommandError, type Subcommand, usageStatus } from '../../../framework/command.ts'
import { parseHostAndPort } from './address.ts'

const service = 'skein-witness'
export const defaultWitnessDirectory = `/var/lib/${service}`
/** Each takes a few seconds. */
const startChecks = 8
const loopbackOfWildcard: Record<string, string> = { '0.0.0.0': '127.0.0.1', '::': '::1' }

export async function openWitness(listen: Endpoint, directory: string, log: Logger): Promise<WitnessServer> {
  const { WitnessServer } = await import('../../../../mesh/pair/witness-server.ts')
  const server = await WitnessServer.open({ ...listen, directory, log: log.child('witness') }).catch(
    ({ message }: Error) => {
      throw new CommandError(`the witness cannot start: ${message}`)
    },
  )
  log.info(readyText(server.key, listen))
  return server
}

function readyText(key: string, { host, port }: Endpoint): string {
  const address = formatEndpoint({ host: host in loopbackOfWildcard ? 'THIS-HOST' : host, port })
  return `the witness is ready; in the cluster, run: skein witness set ${key}@${address}`
}

function declareListen(command: Command): Command {
  return command.option(
    '--listen <host:port>',
    'UDP address to listen on; :: serves both IPv6 and IPv4',
    `0.0.0.0:${defaultWitnessPort}`,
  )
}

function parseListen(text: string): Endpoint {
  const endpoint = parseHostAndPort(text)
  if (endpoint && isIP(endpoint.host)) return endpoint
  throw new CommandError(`--listen: '${text}' is not an IP address with an optional port`, usageStatus)
}

export const start: Subcommand<{ listen: string; directory: string }> = {
  name: 'start',
  summary: 'run a witness in the foreground',
  examples: { 'skein witness start --directory ./witness': 'Serve without root or systemd.' },
  isServer: true,
  isLocal: true,
  declare(command) {
    declareListen(command).option(
      '--directory <directory>',
      'where it stores its key and its decisions',
      defaultWitnessDirectory,
    )
  },
  async run({ listen, directory }, _args, { log }) {
    const endpoint = parseListen(listen)
    const ended = untilSignal()
    const server = await openWitness(endpoint, directory, log)
    await ended
    await server.close()
    return 0
  },
}

const unitText = (executable: string, listen: Endpoint): string => `[Unit]
Description=Skein witness
After=network.target
StartLimitIntervalSec=0

[Service]
ExecStart=${executable} witness start --listen ${formatEndpoint(listen)}
Restart=always
RestartSec=2
DynamicUser=yes
StateDirectory=${service}
StateDirectoryMode=0700

[Install]
WantedBy=multi-user.target
`

export const install: Subcommand<{ listen: string }> = {
  name: 'install',
  summary: `run a witness on this machine, as the systemd service ${service}`,
  examples: { 'skein witness install': 'Start the witness now and at every boot.' },
  isLocal: true,
  declare: declareListen,
  async run(flags, _args, context) {
    const listen = parseListen(flags.listen)
    if (!existsSync('/run/systemd/system'))
      throw new CommandError(
        'this machine does not use systemd: configure its init system to run `skein witness start`',
      )
    if (!/^\/(usr|opt)\/[\w./-]+$/.test(process.execPath))
      throw new CommandError(
        'the service has no access to this executable: copy it to /usr/local/bin/skein, and run that',
      )
    await writeAtomically(`/etc/systemd/system/${service}.service`, unitText(process.execPath, listen), { mode: 0o644 })
    for (const args of [['daemon-reload'], ['enable', service], ['restart', service]])
      await runProgram(['systemctl', ...args])
    const host = loopbackOfWildcard[listen.host] ?? listen.host
    const client = new WitnessClient(formatEndpoint({ ...listen, host }), undefined)
    for (let check = 0; check < startChecks; check++) {
      // The journal has the reason.
      const found = await client.identify().catch(() => undefined)
      if (found) return printResult(context, { key: found.key, port: listen.port }, readyText(found.key, listen))
    }
    throw new CommandError(`the witness does not respond: see journalctl -u ${service}`)
  },
}
