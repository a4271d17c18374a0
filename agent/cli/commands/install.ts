import { existsSync, readFileSync } from 'node:fs'
import { parseKeyring } from '../../../mesh/identity/keyring.ts'
import { writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { parseToken } from '../../../mesh/identity/token.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { isCompiled } from '../../../mesh/thread/thread.ts'
import { readAssignment } from '../../cluster/assignment/node-assignment.ts'
import {
  hasUnusedToken,
  isMember,
  otherNode,
  otherNodeReason,
  recordMembership,
  type StartMode,
} from '../../cluster/first-start.ts'
import { assertSameCluster, assertTokenFits } from '../../cluster/join-or-create.ts'
import { keyFilesObstacle, remainingKeyFiles } from '../../cluster/recovery-key-files.ts'
import { removeToken } from '../../cluster/token-removal.ts'
import { findToken, tokenOfFlag } from '../../cluster/token-source.ts'
import { mergeEntries } from '../../config/config-files.ts'
import { defaultConfigFile, hasOwnConfigDirectory } from '../../config/location.ts'
import { appendedTo, changeText, droppedValues, type PlannedChange, planChange } from '../../config/plan-change.ts'
import { firstStartKeys, prepareConfig } from '../../config/save-config.ts'
import { isSameValue, type Settings, type SettingValue, settingsOf } from '../../config/setting.ts'
import { logIgnoredOptions } from '../../feature/applications/k3s/index.ts'
import { StoredRoster } from '../../feature/sites/edge/index.ts'
import { parseDuration } from '../../framework/command/duration.ts'
import { declareWait } from '../../framework/command/standard-flags.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import { nearestKey } from '../../framework/nearest-key.ts'
import { linkClients } from '../../host/systemd/client-links.ts'
import { assertSystemdRuns, installUnit, restartUnit } from '../../host/systemd/install.ts'
import { otherWriters } from '../../host/systemd/other-writers.ts'
import { saveProxy } from '../../host/systemd/proxy-file.ts'
import { untilReady } from '../../host/systemd/readiness.ts'
import { serviceExecutable } from '../../host/systemd/service-executable.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import { linkFormerPath } from '../../node/storage/data-directory-path.ts'
import { embeddedClients } from '../../payload/embedded.ts'
import { defaultKeyFile } from '../flags/default-key-file.ts'
import { declareStartFlags, type NodeFlags } from '../flags/node-flags.ts'
import {
  checkedOptions,
  dataDirectoryOf,
  readConfiguration,
  settingKeys,
  type UnitSettings,
  unitSettings,
  withAbsolutePaths,
} from '../flags/node-settings.ts'
import { plannedStart } from '../flags/planned-start.ts'
import { warnOfReplacedVolumes } from './replaced-server.ts'

type InstallFlags = NodeFlags & {
  unset?: string[]
  append?: boolean
  wait?: boolean
  timeout: string
  recoveryKeyFile?: string
}

export const command: CommandModule<InstallFlags> = {
  description:
    'The flags are those of skein start. They are saved in the configuration file, so a later run needs only the flags that change. Without a join token, a server that is in no cluster creates a new one, and writes its recovery key to /root/skein-recovery-key. An executable in a home directory is copied to /usr/local/bin.',
  examples: {
    'skein install --recovery-key-file /root/skein-recovery-key': 'Create a new cluster on this server.',
    'skein install --join /root/skein.token': 'Join an existing cluster with the token in this file.',
    'skein install --append --tls-san api.example.com': 'Add a name, and keep the earlier names.',
    'skein install --unset snapshots': 'Remove a setting from the configuration file.',
  },
  configured: 'itself',
  declare(command) {
    declareStartFlags(command)
    command.option('--unset <key...>', 'remove settings from the configuration file, such as snapshots')
    command.option(
      '--append',
      'add the values of list flags to those in the configuration file, instead of replacing them',
    )
    declareWait(command, 'the node is ready', 'on a terminal')
    command.option('--timeout <duration>', 'how long to wait', '5m')
  },
  /**
   * The flags are those of `skein start`, and are merged into the configuration file. Everything is checked before that
   * file is written, and the unit loses its own flags only afterwards, so an interrupted run can be repeated.
   */
  async run(flags, args, context) {
    if (process.getuid!() !== 0) throw new CommandError('skein install writes a systemd unit: run it as root')
    const timeoutMs = parseDuration('--timeout', flags.timeout)
    assertSystemdRuns()
    if (hasOwnConfigDirectory()) {
      throw new CommandError(
        'the service would not see SKEIN_CONFIG_DIRECTORY: unset it, and specify the file with --config',
      )
    }
    const { log } = context
    const unit = unitSettings()
    if (unit?.problem !== undefined) {
      throw new CommandError(
        `${unit.file}: the flags of its ExecStart cannot be taken over: ${unit.problem}. Write them out or remove them there, then run skein install again`,
      )
    }
    const { file, entries } = readConfiguration(context.configFile, unit, false)
    const before = readConfiguration(undefined, unit, false)
    const edits = wantedEdits(flags, unit, mergeEntries(entries.filter((entry) => entry.file === file)))
    const plan = planChange({ file, entries, before: before.settings, edits })
    const write = prepareConfig(file, plan.edits, settingKeys)
    // A value that cannot be used is refused now, not by a unit that fails at each boot.
    const given = new Map([...plan.edits].filter((edit): edit is [string, SettingValue] => edit[1] !== undefined))
    checkedOptions(plan.entries, given)
    const configured = { ...checkedOptions(plan.entries, new Map()), configFile: file }
    const directory = dataDirectoryAt(configured.dataDirectory)
    if (unit?.isDropIn) assertDropInAgrees(unit, edits, file === before.file)
    const token = flags.join ?? (isMember(directory) ? undefined : (unit?.settings.get('join') as string | undefined))
    // The service does not inherit this process's environment, so SKEIN_TOKEN is stored like the flag.
    const inherited = configured.join.token === undefined ? process.env.SKEIN_TOKEN || undefined : undefined
    const named = token === undefined ? inherited : await tokenOfFlag(token)
    // The service's copy of the executable has no token. This one also replaces that of an earlier attempt.
    const isNamed = (named ?? configured.join.token) !== undefined
    const brought =
      isNamed || isMember(directory) ? undefined : await findToken({ env: {}, executable: process.execPath })
    const tokenText = named ?? brought?.text
    if (tokenText !== undefined) parseToken(tokenText)
    const options = { ...configured, join: { ...configured.join, token: tokenText ?? configured.join.token } }

    const previous = dataDirectoryOf(before.settings)
    const isTokenUnused = await hasUnusedToken(options)
    // A node of an earlier release has no record yet.
    if (unit?.isInUse) await recordMember(previous, file, log)
    const entry = await checkedEntry(options, tokenText)
    const waits = flags.wait ?? context.isInteractive
    // An interrupted first start may have written its key already.
    const isBegun = existsSync(directory.nodeKey) && options.recoveryKeyFile !== undefined
    const choosesKeyFile = entry === 'creates' && !isBegun && !edits.has('recovery-key-file')
    const keyFile = choosesKeyFile ? defaultKeyFile(options.recoveryKeyFile) : undefined
    // A key that is only printed is lost with the terminal. Health reports the file until it is moved away.
    if (keyFile) return command.run({ ...flags, recoveryKeyFile: keyFile }, args, context)
    if (entry === 'creates') checkNewCluster(options, previous, flags.dataDir !== undefined, log)
    const addsDestination = mergeEntries(plan.entries).has('snapshots') && !before.settings.has('snapshots')
    // A cluster that was just restored needs its destinations, and its key came from elsewhere.
    if (entry === 'resumes' && addsDestination && !existsSync(directory.snapshotDue)) {
      const paths = await remainingKeyFiles(directory)
      if (paths.length > 0) throw new CommandError(keyFilesObstacle([{ node: 'this server', paths }])!)
    }
    if (isTokenUnused) {
      log.warn(
        'the join token is not used, because this node is in a cluster already. To join another cluster, or one that was restored or recovered on another server, run skein uninstall --state first',
      )
    }
    const link = entry === 'resumes' ? await linkFormerPath(directory) : undefined
    if (link) log.info(`${link} is now a link into ${directory.root}: keep it, because PersistentVolumes use that path`)
    // The configuration and the unit are readable by everybody.
    if (tokenText !== undefined && entry === 'joins') await writePrivateFile(directory.joinToken, `${tokenText}\n`)
    // With --config, the node fails if the file is missing, instead of running without its settings.
    const namesFile = file !== defaultConfigFile() || plan.entries.some(({ key }) => !firstStartKeys.includes(key))
    if (plan.edits.size > 0 || (namesFile && !existsSync(file))) await write()
    await recordMember(directory.root, file, log)
    const executable = isCompiled ? await serviceExecutable(process.execPath) : process.execPath
    if (executable !== process.execPath) log.info(`the service runs ${executable}, a copy of this executable`)
    warnOfOtherWriters(executable, file, log)
    if (context.output === 'text') context.print(changesText(file, plan))
    logIgnoredOptions(configured, log)
    await saveProxy(entry !== 'resumes', log)
    const unitFlags = namesFile ? ['--config', file] : []
    const unitFile = await installUnit({ executable, flags: unitFlags, dataDirectory: directory.root })
    if (brought && entry === 'joins') await removeToken(brought, process.execPath, log)
    const startedMs = Date.now()
    const invocation = await restartUnit()
    if (embeddedClients()) linkClients(executable, log)
    if (unit?.isDropIn) {
      log.warn(`${unit.file} replaces the unit's command, and its flags override ${file}: remove its ExecStart lines`)
    }
    const answer = { configFile: file, unitFile, dataDirectory: directory.root, entry, changes: plan.changes }
    const news = { creates: `creating a new cluster in ${directory.root}\n`, joins: '', resumes: '' }[entry]
    const report = (line: string) => context.output === 'text' && context.print(line)
    const advice = waits ? 'Ctrl-C only stops the waiting' : 'follow its progress with skein status --watch'
    report(`${news}the node starts now and at every boot (${unitFile}): ${advice}`)
    const recoveryKeyFile = entry === 'creates' ? (options.recoveryKeyFile ?? directory.recoveryKey) : undefined
    if (recoveryKeyFile !== undefined)
      report(
        `the node writes the recovery key to ${recoveryKeyFile}: move that file to a safe place outside the cluster, because you need it to restore backups`,
      )
    if (waits) {
      const { node, cluster } = await untilReady({ directory, previous: invocation, timeoutMs, report })
      report(`node ${node} of cluster ${cluster} is ready`)
    }
    if (entry === 'joins' && options.join.replace) {
      // Only a node that has joined knows the volumes. A script has not asked to wait, so a failure is not its error.
      if (!waits && flags.wait === undefined)
        await untilReady({ directory, previous: invocation, timeoutMs: 60_000, report: () => {} }).catch(() => {})
      await warnOfReplacedVolumes(options, startedMs, log)
    }
    if (context.output === 'json') context.print(JSON.stringify({ ...answer, recoveryKeyFile }))
    return 0
  },
}

/** Merges the unit's flags, this command's flags and its `--unset`, in that order. Leaves out the join token. */
function wantedEdits(
  flags: InstallFlags,
  unit: UnitSettings | undefined,
  inFile: Settings,
): Map<string, SettingValue | undefined> {
  const typed = withAbsolutePaths(settingsOf(flags, settingKeys), process.cwd())
  const given = flags.append ? appendedTo(new Map([...inFile, ...(unit?.settings ?? [])]), typed) : typed
  const edits = new Map<string, SettingValue | undefined>([...(unit?.settings ?? []), ...given])
  edits.delete('join')
  for (const key of flags.unset?.flatMap((keys) => keys.split(',')) ?? []) {
    if (!settingKeys.has(key)) {
      const nearest = nearestKey(key, settingKeys.keys())
      throw new CommandError(`--unset ${key}: there is no such key; the nearest valid key is "${nearest}"`, usageStatus)
    }
    if (given.has(key)) throw new CommandError(`--${key} and --unset ${key} contradict each other`, usageStatus)
    edits.set(key, undefined)
  }
  return edits
}

/** A systemd drop-in belongs to its author and is not edited, so a change that its command would override is refused. */
function assertDropInAgrees(
  unit: UnitSettings,
  edits: Map<string, SettingValue | undefined>,
  isSameFile: boolean,
): void {
  const [key] =
    [...edits].find(([key, value]) => unit.settings.has(key) && !isSameValue(unit.settings.get(key), value)) ?? []
  if (key === undefined && isSameFile) return
  throw new CommandError(
    `${unit.file} replaces the unit's command, so --${key ?? 'config'} would have no effect. Run skein install without flags, which copies that command's flags into the configuration file; remove the ExecStart lines there; then repeat this command`,
  )
}

/** Whether the node will resume, join or create a cluster. Throws any error that would stop its start. */
async function checkedEntry(options: NodeOptions, givenToken: string | undefined): Promise<StartMode> {
  const { mode: entry, assignment } = await plannedStart(options)
  if (assignment !== undefined && givenToken !== undefined) {
    const { keyring, roster } = dataDirectoryAt(options.dataDirectory)
    const token = { text: givenToken, from: 'this command' }
    const ofEdge = await StoredRoster.read(roster)
    if (ofEdge) assertTokenFits(token, assignment, ofEdge.clusterKey, 'edge')
    else assertSameCluster(token, assignment, parseKeyring(keyring, readFileSync(keyring, 'utf8')))
  }
  return entry
}

async function recordMember(dataDirectory: string, configFile: string, log: Logger): Promise<void> {
  const directory = dataDirectoryAt(dataDirectory)
  // The node reports a damaged assignment when it starts. It is no reason to refuse other settings.
  const assignment = isMember(directory) ? await readAssignment(directory.assignment).catch(() => undefined) : undefined
  const options = { dataDirectory, configFile, join: { replace: false } }
  if (assignment !== undefined) await recordMembership({ options, directory, assignment, log })
}

function checkNewCluster(options: NodeOptions, previous: string, isDirectoryGiven: boolean, log: Logger): void {
  const { dataDirectory, recoveryKeyFile } = options
  const isBegun = existsSync(dataDirectoryAt(dataDirectory).nodeKey)
  if (!isBegun && recoveryKeyFile !== undefined && existsSync(recoveryKeyFile)) {
    throw new CommandError(`--recovery-key-file ${recoveryKeyFile} already exists: specify a new file`)
  }
  const other = otherNode(previous)
  if (other !== undefined && !isDirectoryGiven) throw new CommandError(otherNodeReason(dataDirectory, other))
  if (other !== undefined) log.warn(`${other} holds another node, whose data the new cluster does not use`)
}

function warnOfOtherWriters(executable: string, configFile: string, log: Logger): void {
  for (const file of [executable, configFile].filter(existsSync)) {
    const others = otherWriters(file)
    if (others === undefined) continue
    log.warn(
      file === executable
        ? `root will run ${file} at every boot, and ${others}: install it again from a directory that only root can write to, such as /usr/local/bin`
        : `root will read its settings from ${file} at every boot, and ${others}: keep it in a directory that only root can write to`,
    )
  }
}

function changesText(file: string, { changes }: PlannedChange): string {
  if (changes.length === 0) return `no setting changes in ${file}`
  const advice = changes
    .filter((change) => droppedValues(change).length > 0)
    .map((change) => `${change.key} no longer has ${droppedValues(change).join(', ')}: --append adds to a list`)
  return [`settings in ${file}:`, ...changes.map((change) => `  ${changeText(change)}`), ...advice].join('\n')
}
