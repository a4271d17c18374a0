import { siteNamePattern, siteNameRule } from '../../api/object/site.ts'
import { parseDht } from '../../mesh/swarm/dht-choice.ts'
import { type Endpoint, formatEndpoint, parseEndpoint } from '../../mesh/swarm/endpoint.ts'
import { defaultDataDirectory } from '../framework/data-directory.ts'
import { flagDurationMs } from '../framework/duration.ts'
import {
  anyText,
  each,
  eachOrCommas,
  flag,
  flagGroup,
  listFlag,
  oneOf,
  refuse,
  resolvedPath,
  switchFlag,
  type ValueOf,
  wholeNumber,
} from '../framework/flags.ts'
import { formatAddress, parseAddress } from '../network/address/address.ts'
import { isHostName, plainName } from '../network/address/host-name.ts'
import { assignmentFlags } from './assignment/flags.ts'

const dayMs = 86_400_000

/** How this node reaches other nodes, and how they reach it. */
const meshFlags = flagGroup(
  {
    listen: flag('--mesh-listen <address:port>', {
      help: 'TCP and UDP address on which this node listens for other nodes',
      isRemote: true,
      default: '0.0.0.0:6444',
      uninstall: 'accepts',
      parse: endpoint,
    }),
    advertise: listFlag('--advertise <address...>', {
      help: 'additional addresses at which other nodes reach this node, such as a forwarded port of its router',
      isRemote: true,
      default: [],
      uninstall: 'accepts',
      parse: each(anyText),
    }),
    rendezvous: listFlag('--rendezvous <host:port...>', {
      help: 'hosts that run skein rendezvous, for NAT traversal',
      isRemote: true,
      default: [],
      uninstall: 'accepts',
      parse: each((text, flag) => formatEndpoint(endpoint(text, flag))),
    }),
    dht: flag('--dht <which>', {
      help: 'DHT for finding other nodes: public, none, or HOST:PORT of bootstrap nodes, separated by commas',
      isRemote: true,
      defaultHelp: 'the choice in the join token; otherwise public, unless a member has a public address',
      uninstall: 'accepts',
      parse: parseDht,
    }),
  },
  (mesh) => ({
    ...mesh,
    /** `host:port` each. */
    advertise: mesh.advertise.map((text) => formatEndpoint(endpoint(text, '--advertise', mesh.listen.port))),
  }),
)

export type MeshOptions = ValueOf<typeof meshFlags>

/** The flags of a node as a member of its cluster. */
export const memberFlags = flagGroup({
  assignment: assignmentFlags,
  dataDirectory: flag('--data-dir <directory>', {
    help: 'directory in which the node stores its data',
    default: defaultDataDirectory,
    uninstall: 'uses',
    parse: resolvedPath,
  }),
  join: flagGroup({
    token: flag('--join <token>', {
      help: 'join the cluster that issued this token; also takes a file that contains the token',
      defaultHelp: 'SKEIN_TOKEN, or skein.token beside the executable',
      parse: anyText,
    }),
    replace: switchFlag('--replace', { help: 'when joining, replace a lost member that has the same name' }),
  }),
  recoveryKeyFile: flag('--recovery-key-file <file>', {
    help: 'file to which the recovery key of a new cluster is written',
    defaultHelp: 'shown on a terminal, and otherwise identity/recovery-key in the data directory',
    parse: resolvedPath,
  }),
  disablesWorker: switchFlag('--disable-worker', {
    help: 'run only the control plane, without pods and without root; for a test cluster on loopback',
  }),
  listen: listFlag('--listen <address:port...>', {
    help: 'addresses on which the Kubernetes API listens',
    isRemote: true,
    default: ['127.0.0.1:6443'],
    uninstall: 'accepts',
    parse: each(endpoint),
  }),
  tlsSans: listFlag('--tls-san <name...>', {
    help: "additional host names and IP addresses in the API's serving certificate",
    isRemote: true,
    parse: eachOrCommas(
      (text, flag) => certificateName(text) ?? refuse(flag, text, 'a host name or an IP address, without a port'),
    ),
  }),
  disabled: listFlag('--disable <component...>', {
    help: 'built-in components to turn off, by their names in k3s: traefik, servicelb, local-storage, metrics-server, network-policy, helm-controller',
    isRemote: true,
    parse: eachOrCommas((text, flag) =>
      text.trim() === 'coredns'
        ? refuse(
            flag,
            text,
            'another component, because the built-in DNS always runs. Configure it in the ConfigMap kube-dns',
          )
        : oneOf(
            'traefik',
            'servicelb',
            'local-storage',
            'metrics-server',
            'network-policy',
            'helm-controller',
            'runtimes',
          )(text, flag),
    ),
  }),
  certificateLifetimeMs: flag('--certificate-lifetime <duration>', {
    help: "validity period of the API's serving certificate",
    isRemote: true,
    defaultHelp: '365d',
    parse(text, flag) {
      const lifetimeMs = flagDurationMs(text) ?? 0
      return lifetimeMs >= 10_000 && lifetimeMs <= 3650 * dayMs
        ? lifetimeMs
        : refuse(flag, text, 'from 10s to 3650d, such as 90d')
    },
  }),
  mesh: meshFlags,
  site: flag('--site <name>', {
    help: "name of this node's site; neighbours without a name of their own adopt it",
    defaultHelp: 'found from the local network',
    parse: (text, flag) => (siteNamePattern.test(text) ? text : refuse(flag, text, siteNameRule)),
  }),
  retention: flagGroup({
    durableMs: flag('--history-maxage <days>', {
      help: "how long this node keeps the cluster's change history",
      defaultHelp: '30',
      parse: wholeNumber(1, dayMs),
    }),
    durableBytes: flag('--history-maxsize <megabytes>', {
      help: 'size of the change history at which the oldest changes are deleted',
      defaultHelp: '2000',
      parse: wholeNumber(100, 1e6),
    }),
  }),
})

/** The values of `memberFlags`, and what the command knows about how it was run. */
export interface MemberOptions extends ValueOf<typeof memberFlags> {
  /** The configuration file that names this data directory. Undefined if only `--data-dir` does. */
  configFile?: string
  /** Output goes to a terminal and not to a log, so a new cluster's recovery key and a join token may be shown. */
  showsSecrets: boolean
}

function endpoint(text: string, flag: string, defaultPort?: number): Endpoint {
  try {
    return parseEndpoint(text, defaultPort)
  } catch {
    const expected = defaultPort === undefined ? 'ADDRESS:PORT such as 0.0.0.0:6443' : 'ADDRESS or ADDRESS:PORT'
    return refuse(flag, text, `${expected}; IPv6 in brackets`)
  }
}

/** Undefined if a certificate cannot have this name. */
export function certificateName(text: string): string | undefined {
  const name = plainName(text.trim())
  const address = parseAddress(name)
  if (address) return formatAddress(address)
  return isHostName(name.replace(/^\*\./, '')) ? name : undefined
}
