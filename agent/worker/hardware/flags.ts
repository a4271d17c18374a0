import { anyText, each, flag, flagGroup, listFlag, OptionError, oneOf, refuse } from '../../framework/flags.ts'
import {
  cpuOptions,
  type DeviceRule,
  type HardwareSettings,
  parseNumberList,
  topologyPolicies,
} from './allocation/settings.ts'

const cpuFlags = flagGroup(
  {
    policy: flag('--cpu-manager-policy <policy>', {
      help: 'none, or static to give Guaranteed pods exclusive CPUs',
      isRemote: true,
      default: 'none',
      parse: oneOf('none', 'static'),
    }),
    options: flag('--cpu-manager-policy-options <options>', {
      help: `options of the static policy, separated by commas: ${cpuOptions.join(', ')}`,
      isRemote: true,
      defaultHelp: 'neither',
      parse: (text) => text.split(',').filter((option) => !/=false$/i.test(option)),
    }),
    reserved: flag('--reserved-cpus <list>', {
      help: 'CPUs that are reserved for the system, such as 0-1',
      isRemote: true,
      defaultHelp: '0 with the static policy',
      parse: anyText,
    }),
  },
  ({ policy, options = [], reserved = policy === 'static' ? '0' : '' }) => {
    const pinsCpus = policy === 'static'
    if (options.length > 0 && !pinsCpus)
      throw new OptionError('--cpu-manager-policy-options need --cpu-manager-policy static')
    const reservedCpus = parseNumberList(reserved)
    if (reservedCpus === undefined || (pinsCpus && reservedCpus.length === 0)) {
      refuse('--reserved-cpus', reserved, 'CPU numbers, such as 0 or 0-1,8')
    }
    const parseOption = (text: string) =>
      oneOf(...cpuOptions)(text.replace(/=true$/i, ''), '--cpu-manager-policy-options')
    return { pinsCpus, reservedCpus, cpuOptions: options.map(parseOption) }
  },
)

export const hardwareFlags = flagGroup(
  {
    deviceRules: listFlag('--device <name=which...>', {
      help: 'offer a device to pods under a name of your choice, such as scale=0403:6001 or gpio=/dev/gpiochip0',
      isRemote: true,
      default: [],
      parse: each(deviceRule),
    }),
    offered: flag('--offer-devices <which>', {
      help: 'found: offer all detected devices to pods; named: only the devices of --device',
      isRemote: true,
      default: 'found',
      parse: oneOf('found', 'named'),
    }),
    swap: flag('--swap-behavior <behavior>', {
      help: 'whether pods may use swap: NoSwap or LimitedSwap',
      isRemote: true,
      default: 'NoSwap',
      parse: oneOf('NoSwap', 'LimitedSwap'),
    }),
    cpu: cpuFlags,
    memoryPolicy: flag('--memory-manager-policy <policy>', {
      help: 'None, or Static to pin the memory of Guaranteed pods to NUMA nodes',
      isRemote: true,
      default: 'None',
      parse: oneOf('None', 'Static'),
    }),
    topologyPolicy: flag('--topology-manager-policy <policy>', {
      help: 'NUMA alignment: none, best-effort, restricted or single-numa-node',
      isRemote: true,
      default: 'none',
      parse: oneOf(...topologyPolicies),
    }),
    topologyScope: flag('--topology-manager-scope <scope>', {
      help: 'scope of NUMA alignment: container or pod',
      isRemote: true,
      default: 'container',
      parse: oneOf('container', 'pod'),
    }),
  },
  ({ offered, swap, cpu, memoryPolicy, ...others }): HardwareSettings => ({
    ...others,
    ...cpu,
    offersFoundDevices: offered === 'found',
    hasLimitedSwap: swap === 'LimitedSwap',
    pinsMemory: memoryPolicy === 'Static',
  }),
)

function deviceRule(text: string, flag: string): DeviceRule {
  const [, word = '', what = ''] = /^([a-z0-9][-a-z0-9]*)=(.+)$/i.exec(text) ?? []
  const name = word.length <= 63 && !word.endsWith('-') && word
  if (name && what.startsWith('/dev/')) return { name, path: what }
  const [, vendor, product, serial] = /^([0-9a-f]{4}):([0-9a-f]{4})(?::(.+))?$/i.exec(what) ?? []
  if (name && vendor) return { name, model: `${vendor}-${product}`.toLowerCase(), serial }
  return refuse(flag, text, 'NAME=/dev/FILE or NAME=VENDOR:PRODUCT[:SERIAL], such as scale=0403:6001')
}
