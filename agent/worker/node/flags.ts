import { parseQuantity, quantityValue } from '../../../api/schema/quantity.ts'
import { labelValue, qualifiedName } from '../../../api/schema/validation/rule/format.ts'
import {
  eachOrCommas,
  type FlagParser,
  flag,
  flagGroup,
  listFlag,
  refuse,
  type ValueOf,
} from '../../framework/flags.ts'
import { formatAddress, parseAddress } from '../../network/address/address.ts'
import { isAssignable } from '../../network/address/private.ts'

const ownLabels = /^((beta\.)?kubernetes\.io\/(hostname|arch|os)|skein\.local\/edge)$/
const reservable = ['cpu', 'memory', 'ephemeral-storage'] as const

/** In CPUs and bytes. */
type Reserved = Partial<Record<(typeof reservable)[number], number>>

/** What the administrator adds to the Node. Labels are `KEY=VALUE`, and taints `KEY=VALUE:EFFECT`. */
export const nodeObjectFlags = {
  nodeLabels: listFlag('--node-label <key=value...>', {
    help: 'labels of this Node; an edge node cannot label itself',
    parse: eachOrCommas((text, flag) => {
      const label = keyAndValue(text.trim()) ?? refuse(flag, text, 'a valid label such as example.com/floor=2')
      return ownLabels.test(label.split('=')[0]!) ? refuse(flag, text, 'a label that Skein does not set itself') : label
    }),
  }),
  nodeTaints: listFlag('--node-taint <key=value:effect...>', {
    help: 'taints of this Node; an edge node cannot taint itself',
    parse: eachOrCommas((text, flag) => {
      const [, start = '', effect] = /^([^:]+):(NoSchedule|PreferNoSchedule|NoExecute)$/.exec(text.trim()) ?? []
      const expected = 'KEY=VALUE:EFFECT or KEY:EFFECT, with NoSchedule, PreferNoSchedule or NoExecute'
      return `${keyAndValue(start) ?? refuse(flag, text, expected)}:${effect}`
    }),
  }),
  externalIps: listFlag('--node-external-ip <address...>', {
    help: "additional ExternalIP addresses of this Node, such as its router's public address",
    isRemote: true,
    parse: eachOrCommas((text, flag) => {
      const address = parseAddress(text.trim())
      return address && isAssignable(address)
        ? formatAddress(address)
        : refuse(flag, text, 'an IP address without a port')
    }),
  }),
}

export const limitFlags = flagGroup(
  {
    // A node's pod range is a /24.
    maxPods: flag('--max-pods <number>', {
      help: 'number of pods that this node accepts',
      isRemote: true,
      default: '110',
      parse: between(1, 250),
    }),
    kubeReserved: listFlag('--kube-reserved <resource=amount...>', {
      help: 'cpu, memory and ephemeral-storage that pods cannot request',
      isRemote: true,
      defaultHelp: '100m, 256Mi and a tenth',
      parse: reservations,
    }),
    systemReserved: listFlag('--system-reserved <resource=amount...>', {
      help: 'like --kube-reserved; the sum of the two replaces the default of a resource',
      isRemote: true,
      parse: reservations,
    }),
    highPercent: flag('--image-gc-high-threshold <percent>', {
      help: 'disk usage at which unused images are removed',
      isRemote: true,
      default: '85',
      parse: between(1, 100),
    }),
    lowPercent: flag('--image-gc-low-threshold <percent>', {
      help: 'disk usage at which the removal of images stops',
      isRemote: true,
      default: '80',
      parse: between(0, 99),
    }),
    maxLogBytes: flag('--container-log-max-size <size>', {
      help: "size at which a container's log is rotated",
      isRemote: true,
      default: '10Mi',
      parse: (text, flag) =>
        parseQuantity(text) && quantityValue(text) >= 1024
          ? quantityValue(text)
          : refuse(flag, text, 'a size from 1Ki, such as 50Mi'),
    }),
    maxLogFiles: flag('--container-log-max-files <number>', {
      help: 'number of log files to keep for each container',
      isRemote: true,
      default: '5',
      parse: between(2, 1000),
    }),
  },
  ({ kubeReserved, systemReserved, ...limits }) => {
    const { highPercent, lowPercent } = limits
    if (lowPercent >= highPercent)
      refuse('--image-gc-high-threshold', `${highPercent}`, `more than --image-gc-low-threshold (${lowPercent})`)
    const reserved: Reserved = { ...kubeReserved }
    for (const name of reservable) {
      const amount = systemReserved?.[name]
      if (amount !== undefined) reserved[name] = (reserved[name] ?? 0) + amount
    }
    return { ...limits, reserved }
  },
)

export type NodeLimits = ValueOf<typeof limitFlags>

export const defaultLimits: NodeLimits = limitFlags.parse({})

function keyAndValue(text: string): string | undefined {
  const [key = '', value = '', ...rest] = text.split('=')
  return [...rest, ...qualifiedName(key), ...labelValue(value)].length === 0 ? `${key}=${value}` : undefined
}

function between(least: number, most: number): FlagParser<string, number> {
  return (text, flag) =>
    /^\d+$/.test(text) && Number(text) >= least && Number(text) <= most
      ? Number(text)
      : refuse(flag, text, `a whole number from ${least} to ${most}`)
}

function reservations(texts: readonly string[], flag: string): Reserved {
  const parse = (text: string): [string, number] => {
    const [name = '', amount = '', ...rest] = text.trim().split('=')
    const nanos = parseQuantity(amount)?.nanos ?? -1n
    return reservable.some((known) => known === name) && nanos >= 0n && rest.length === 0
      ? [name, Number(nanos) / 1e9]
      : refuse(flag, text, 'cpu, memory or ephemeral-storage with an amount, such as cpu=200m,memory=512Mi')
  }
  return Object.fromEntries(eachOrCommas(parse)(texts, flag))
}
