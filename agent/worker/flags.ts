import { isAbsolute, resolve } from 'node:path'
import { flagDurationMs } from '../framework/duration.ts'
import {
  anyText,
  eachOrCommas,
  type FlagParser,
  flag,
  flagGroup,
  listFlag,
  OptionError,
  refuse,
} from '../framework/flags.ts'
import { hardwareFlags } from './hardware/flags.ts'
import { defaultHardThresholds, parseThreshold, type Threshold } from './model/eviction-thresholds.ts'
import { limitFlags, nodeObjectFlags } from './node/flags.ts'
import { sysctlNamespace } from './pod/admission/sysctls.ts'
import { runtimeFlags } from './runtime/flags.ts'
import type { ShutdownGrace } from './shutdown/graceful-shutdown.ts'

const evictionFlags = flagGroup(
  {
    hard: listFlag('--eviction-hard <threshold...>', {
      help: 'evict pods when less than this is available on the server; none turns it off',
      isRemote: true,
      default: defaultHardThresholds,
      parse: thresholds(false),
    }),
    soft: listFlag('--eviction-soft <threshold...>', {
      help: 'soft eviction thresholds, each with its grace period, such as memory.available<500Mi=90s',
      isRemote: true,
      default: ['none'],
      parse: thresholds(true),
    }),
  },
  ({ hard, soft }) => [...hard, ...soft],
)

const shutdownFlags = flagGroup(
  {
    total: flag('--shutdown-grace-period <duration>', {
      help: 'how long a shutdown of the server waits for pods, which then fail as with a kubelet; 0s leaves them to systemd',
      isRemote: true,
      defaultHelp: 'their own period up to 90s, without failing',
      parse(text, flag) {
        const ms = flagDurationMs(text)
        return ms !== undefined && ms <= 3600_000 ? { text, ms } : refuse(flag, text, 'from 0s to 1h, such as 45s')
      },
    }),
    critical: flag('--shutdown-grace-period-critical-pods <duration>', {
      help: 'the last part of that period, which is reserved for critical pods',
      isRemote: true,
      defaultHelp: 'a third',
      parse: anyText,
    }),
  },
  ({ total, critical }): ShutdownGrace | undefined => {
    const criticalMs = critical === undefined ? Math.floor((total?.ms ?? 0) / 3) : flagDurationMs(critical)
    if (criticalMs === undefined || criticalMs > (total?.ms ?? 0)) {
      refuse(
        '--shutdown-grace-period-critical-pods',
        `${critical}`,
        `a part of --shutdown-grace-period (${total?.text ?? 'not set'})`,
      )
    }
    return total && { totalMs: total.ms, criticalMs }
  },
)

/** The kubelet's flags, where it has the same. Each value is the field of the same name in `WorkerOptions`. */
export const workerFlags = flagGroup({
  runtimeEndpoint: flag('--container-runtime-endpoint <socket>', {
    help: 'CRI socket of an external container runtime, instead of the embedded one',
    uninstall: 'uses',
    parse(text, flag) {
      const path = text.replace(/^unix:\/\//, '')
      return isAbsolute(path) ? path : refuse(flag, text, 'unix:///path/to/socket')
    },
  }),
  ...runtimeFlags,
  ...nodeObjectFlags,
  limits: limitFlags,
  cgroupRoot: flag('--cgroup-root <path>', {
    help: "parent of the pods' cgroups, for running several nodes on one machine",
    default: '',
    defaultHelp: 'none',
    uninstall: 'uses',
    parse: (text, flag) => (/^(\/[A-Za-z0-9_.-]+)*$/.test(text) ? text : refuse(flag, text, 'a path such as /skein')),
  }),
  podManifestPath: flag('--pod-manifest-path <path>', {
    help: 'directory with the manifests of static pods, one file for each pod',
    defaultHelp: 'manifests in the data directory',
    // The systemd service does not start in the directory where the flag was typed.
    parse: (text, flag) => (isAbsolute(text) ? resolve(text) : refuse(flag, text, 'a path that begins with /')),
  }),
  unsafeSysctls: listFlag('--allowed-unsafe-sysctls <sysctl...>', {
    help: 'unsafe sysctls that pods on this node may set, such as net.core.somaxconn or net.ipv4.*',
    isRemote: true,
    default: [],
    defaultHelp: 'none',
    parse: eachOrCommas(sysctlPattern),
  }),
  evictionThresholds: evictionFlags,
  shutdownGrace: shutdownFlags,
  hardware: hardwareFlags,
})

function thresholds(isSoft: boolean): FlagParser<readonly string[], Threshold[]> {
  return (texts, flag) => {
    const all = texts.flatMap((text) => text.split(',')).map((text) => text.trim())
    if (all.every((text) => text === 'none')) return []
    try {
      return all.map((text) => parseThreshold(text, isSoft))
    } catch (error) {
      throw new OptionError(`${flag} ${(error as Error).message}`)
    }
  }
}

function sysctlPattern(text: string, flag: string): string {
  const pattern = text.trim()
  if (/^[a-z0-9_.-]+\*?$/.test(pattern) && sysctlNamespace(pattern.replace('*', '')) !== undefined) return pattern
  return refuse(flag, pattern, 'namespaced sysctls, such as net.core.somaxconn or net.ipv4.*')
}
