import { type Directive, directivesOf } from './unit-file.ts'

/** The inputs of the generated unit. */
export interface UnitOptions {
  /** Absolute path of the executable. */
  executable: string
  /** The flags for `skein start`. */
  flags: readonly string[]
  /** Directories whose file systems have to be mounted before the node starts. */
  mounts: readonly string[]
  /** More lines, each at the end of its section. */
  added?: readonly Directive[]
}

export const unitName = 'skein.service'

/** Where `skein install` writes the unit. */
export const ownUnit = `/etc/systemd/system/${unitName}`

/** Where Skein's package installs its unit. The unit that `skein install` writes to /etc takes precedence. */
export const packagedUnit = `/usr/lib/systemd/system/${unitName}`

/** The service's proxy variables. They are not in the unit, where every user could read the password. */
export const proxyFile = '/etc/skein/proxy.env'

/** The exit status for a failure that a restart cannot fix (EX_CONFIG of sysexits.h). */
export const permanentFailure = 78

/** Marks the next line as generated, to distinguish it from lines that a user added. */
const mountsComment = '# The data directory; skein install rewrites the next line.'

/**
 * The text of a node's systemd unit. Pods outlive the agent: systemd stops only the agent's process (KillMode=process)
 * and lets it manage the cgroups below it (Delegate). See systemd.service(5) and systemd.kill(5).
 * LimitCORE only lets containers turn core dumps on again: see core-dumps.ts.
 */
export function unitText({ executable, flags, mounts, added = [] }: UnitOptions): string {
  const command = [executable, 'start', ...flags].map(quoted).join(' ')
  const linesOf = (name: string) =>
    added.flatMap(({ section, line }) => (section === name ? [`${line}\n`] : [])).join('')
  return `[Unit]
Description=Skein: Kubernetes node
After=network.target
Wants=network-online.target
After=network-online.target
${mountsComment}
RequiresMountsFor=${mounts.map(quotedPath).join(' ')}
StartLimitIntervalSec=0
${linesOf('Unit')}
[Service]
Type=notify
ExecStart=${command}
EnvironmentFile=-${proxyFile}
KillMode=process
Delegate=yes
Restart=always
RestartSec=1
RestartPreventExitStatus=${permanentFailure}
TimeoutStartSec=infinity
TimeoutStopSec=30
WatchdogSignal=SIGKILL
CPUWeight=1000
OOMScoreAdjust=-999
LimitNOFILE=1048576
LimitNPROC=infinity
LimitCORE=infinity
TasksMax=infinity
${linesOf('Service')}
[Install]
WantedBy=multi-user.target
${linesOf('Install')}`
}

/** Quotes a word of ExecStart, where systemd expands `%` and `$` and removes quotes and backslashes. */
function quoted(word: string): string {
  const escaped = word.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('%', '%%').replaceAll('$', '$$$$')
  return /[\s"'\\;]/.test(word) || word === '' ? `"${escaped}"` : escaped
}

/** A path in a list of paths, where `$` is not special. */
function quotedPath(path: string): string {
  return quoted(path).replaceAll('$$', '$')
}

/** Lines that somebody added to a unit that `unitText` wrote, such as `Environment=HTTPS_PROXY=...`. */
export function addedDirectives(unit: string): Directive[] {
  const own = new Set(directivesOf(unitText({ executable: '', flags: [], mounts: [] })).map(({ line }) => line))
  const withoutMounts = unit.replace(`${mountsComment}\nRequiresMountsFor=`, '#')
  return directivesOf(withoutMounts).filter(({ line }) => !own.has(line) && !line.startsWith('ExecStart='))
}
