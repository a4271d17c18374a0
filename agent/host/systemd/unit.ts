import { type Directive, directivesOf } from './unit-file.ts'

/** What the unit follows from. */
export interface UnitOptions {
  /** Absolute path of the executable. */
  executable: string
  /** Of `skein start`. */
  flags: readonly string[]
  /** Directories whose file systems have to be mounted before the node starts. */
  mounts: readonly string[]
  /** More lines, each at the end of its section. */
  added?: readonly Directive[]
}

export const unitName = 'skein.service'

/** Where `skein install` writes the unit. */
export const ownUnit = `/etc/systemd/system/${unitName}`

/** Where a package of ours puts its unit; that of `skein install`, in /etc, goes before it. */
export const packagedUnit = `/usr/lib/systemd/system/${unitName}`

/** Exit status of a node that no start can help (EX_CONFIG of sysexits.h). */
export const permanentFailure = 78

/** Tells the line below it from one that somebody added. */
const mountsComment = '# The data directory; skein install rewrites the next line.'

/**
 * The text of a systemd unit that runs a node. Pods are no children of the agent's life: systemd ends the agent alone
 * (KillMode=process) and leaves the cgroups below to it (Delegate). See systemd.service(5), systemd.kill(5).
 */
export function unitText({ executable, flags, mounts, added = [] }: UnitOptions): string {
  const command = [executable, 'start', ...flags].map(quoted).join(' ')
  const linesOf = (name: string) =>
    added.flatMap(({ section, line }) => (section === name ? [`${line}\n`] : [])).join('')
  return `[Unit]
Description=Skein: Kubernetes node
After=network.target
${mountsComment}
RequiresMountsFor=${mounts.map(quotedPath).join(' ')}
StartLimitIntervalSec=0
${linesOf('Unit')}
[Service]
Type=notify
ExecStart=${command}
KillMode=process
Delegate=yes
Restart=always
RestartSec=1
RestartPreventExitStatus=${permanentFailure}
TimeoutStartSec=infinity
TimeoutStopSec=30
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

/** A word of ExecStart: `%` and `$` would be expanded, quotes and backslashes taken away. */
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
