import { hostname } from 'node:os'
import { stringify } from 'yaml'
import { defaultRanges } from '../../../../cluster/assignment/requested-ranges.ts'
import { confirm, printDryRun } from '../../../../framework/command/confirmation.ts'
import { parseDuration } from '../../../../framework/command/duration.ts'
import { askNode, nodeItems } from '../../../../framework/command/running-node.ts'
import { declareConfirmation, declareWait } from '../../../../framework/command/standard-flags.ts'
import { CommandError, type CommandModule, usageStatus } from '../../../../framework/command.ts'
import { listImagesCall } from '../../../../worker/rpc.ts'
import { importWritten } from '../../images/index.ts'
import { convert, manifestsOf } from '../convert/convert.ts'
import { objectName } from '../convert/names.ts'
import type { Finding } from '../file/findings.ts'
import { loadProject } from '../file/project.ts'
import type { Plan, TargetNode } from '../model/plan.ts'
import { targetNodeCall, upCall } from '../model/rpc.ts'
import { findBuilder } from './builder.ts'
import { Builds, pulledImages } from './builds.ts'
import { dockerLogins } from './docker-logins.ts'
import { localHost } from './local-host.ts'
import { newExposures } from './new-exposures.ts'
import { printProgress } from './progress.ts'
import { declareProject, type ProjectFlags, projectOptions, repeated } from './project-flags.ts'
import { startProject } from './start-project.ts'
import { missingWaivers, unusedWaivers, withConsequence } from './waivers.ts'

interface Flags extends ProjectFlags {
  profile?: string[]
  print?: boolean
  allow?: string[]
  allowUnsupported?: boolean
  build?: boolean
  routes?: boolean
  removeOrphans?: boolean
  forceRecreate?: boolean
  wait?: boolean
  yes?: boolean
  dryRun?: boolean
}

export const command: CommandModule<Flags> = {
  description:
    'The project gets a namespace, and its services run on this node, or on --node. Settings that Skein cannot honour are listed first. On a terminal, it asks before it gives a service new access to the server, or publishes a new route. Run the command again to apply changes.',
  examples: {
    'skein up compose.yaml': 'Start or update the project.',
    'skein up compose.yaml compose.prod.yaml --profile metrics --wait':
      'Merge two files, and wait for the health checks.',
    'skein up --build': 'Build the images again, and recreate the services whose image has changed.',
    'skein up --allow services.web.cpuset': 'Start the project without this one unsupported setting.',
    'skein up --routes': 'Serve the Traefik labels of a project that an earlier release started.',
    'skein up --print': 'Show the Kubernetes manifests for the project in this directory.',
  },
  declare(command) {
    declareProject(command)
    command
      .option('--profile <name>', 'also start the services of this profile; can be repeated', repeated)
      .option('--print', 'print the manifests, including Secrets, and change nothing')
      .option('--allow <setting>', 'start the project without this unsupported setting; can be repeated', repeated)
      .option('--allow-unsupported', 'start the project without all settings that are listed as unsupported')
      .option('--build', 'build the images of services with the key build, even if the node has them')
      .option('--routes', "turn Traefik's labels into Ingresses, now and in later runs (default for a new project)")
      .option('--no-routes', "remove the Ingresses of Traefik's labels, and create none in later runs")
      .option('--remove-orphans', 'remove services that are no longer in the files')
      .option('--force-recreate', 'also recreate the services that have not changed')
      .option('-d, --detach', 'has no effect: services always run in the background')
    declareConfirmation(command)
    declareWait(command, 'all health checks pass', 'no')
  },
  async run(flags, args, context) {
    const timeoutMs = parseDuration('--timeout', flags.timeout)
    const isUnplaced = flags.remote !== undefined && flags.remote.node === undefined
    if (isUnplaced && !flags.print)
      throw new CommandError('skein up acts on one node: name it with --node', usageStatus)
    const project = loadProject(projectOptions(flags, args), { ...localHost(), remoteNode: flags.remote?.node })
    const withoutNode = (error?: unknown): TargetNode => {
      if (!flags.print || flags.remote?.node) throw error
      project.findings.add('note', '--print', "no node responded, so each nodeSelector has this machine's host name")
      return {
        name: hostname().toLowerCase(),
        exposures: [],
        ingress: { nodeCidr: defaultRanges.IPv4.nodeCidr, isEnabled: true, services: [] },
      }
    }
    const node = isUnplaced
      ? withoutNode()
      : await askNode(flags, targetNodeCall, { namespace: objectName(project.name) }).catch(withoutNode)
    node.ingress.isEnabled = flags.routes ?? node.ingress.isEnabled
    const converted = convert(project, node, flags.profile)
    const { builds = [], ...plan } = converted.plan
    const findings: Finding[] = []
    const report = (finding: Finding) => {
      findings.push(finding)
      process.stderr.write(`${finding.level}: ${finding.place}: ${finding.message}\n`)
    }
    const note = (place: string, message: string) => report({ level: 'note', place, message })
    converted.findings.map(withConsequence).forEach(report)
    unusedWaivers(findings, flags.allow ?? []).forEach(report)
    if (flags.print) {
      if (builds.length > 0) note('--print', 'no image is built')
      for (const { service } of plan.routes.imagePorts)
        note(
          '--print',
          `the port of ${service} is a guess without its image; set it in a loadbalancer.server.port label`,
        )
      if (plan.routes.objects.some(({ kind }) => kind === 'Middleware'))
        note('--print', 'Middlewares need the CRDs of skein ingress traefik-crds')
      if (plan.services.some(({ dependencies, copyPod, accounts }) => dependencies.length > 0 || copyPod || accounts))
        process.stderr.write(
          'note: --print: only skein up follows depends_on, looks up user names, and copies image files into empty volumes\n',
        )
      context.print(manifestText(plan, context.output))
      return 0
    }
    const waivers = flags.allowUnsupported ? [] : missingWaivers(findings, flags.allow ?? [])
    if (waivers.length > 0)
      throw new CommandError(
        `nothing was changed: correct the unsupported settings, or start without them by adding ${waivers.join(' ')}`,
      )
    const exposures = newExposures(plan, node, flags.remote !== undefined)
    if (flags.dryRun)
      return printDryRun(flags, [`start or update the project ${plan.namespace}`, ...exposures], context)
    if (exposures.length > 0 && context.isInteractive && !flags.yes) await confirm(flags, 'Continue?', exposures)
    const logins = await dockerLogins(pulledImages(plan), note)
    const request = {
      plan,
      logins,
      timeoutMs,
      isNamed: flags.projectName !== undefined,
      removesOrphans: flags.removeOrphans ?? false,
      recreates: flags.forceRecreate ?? false,
      waitsForHealth: flags.wait ?? false,
    }
    const images = new Builds(plan.services, builds, {
      architecture: flags.remote && node.architecture,
      findBuilder,
      images: async () => (await askNode(flags, listImagesCall)).images,
      import: (image, write) => importWritten(flags, image, write, context),
    })
    const steps = startProject(request, images, flags.build ?? false, (sent) => nodeItems(flags, upCall, sent))
    await printProgress(steps, { namespace: plan.namespace, findings }, context)
    if (context.output === 'text') context.print(`See the pods with: kubectl -n ${plan.namespace} get pods`)
    return 0
  },
}

function manifestText(plan: Plan, output: 'text' | 'json'): string {
  const items = manifestsOf(plan)
  if (output === 'json') return JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
  // kubectl reads YAML 1.1, in which an unquoted `yes` is a boolean.
  return items
    .map((item) => stringify(item, { compat: 'yaml-1.1', lineWidth: 0 }))
    .join('---\n')
    .trimEnd()
}
