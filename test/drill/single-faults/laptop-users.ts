/** Users who have logged in on a laptop, and run the commands of a remedy as it prints them. */
import { type Need, needOf, withNeeds } from '../../../agent/feature/operations/cluster-health/shared/remedy.ts'
import { commandLinesIn, needsInput } from '../../checks/remedy-texts.ts'
import { Laptop } from '../../lab/laptop.ts'
import type { World } from '../world/world.ts'

const roles = ['viewer', 'view', 'edit', 'operator', 'cluster-admin'] as const satisfies Need[]

/** These commands report the fault through their exit status. */
const failsWithFault = /^skein (health|status|notify test|site check|backup (take|check))\b/
const refusal = /forbidden|needs the role .*An administrator|see skein help|acts on one node/i
/** A remedy names these as a last resort, and they give up data. */
const lastResort = /^skein (site takeover|site lost|volumes promote)\b/
/** Only a recovered cluster knows which volumes need it. */
const afterRecovery = 'skein volumes promote'

export class LaptopUsers {
  private constructor(
    readonly world: World,
    readonly laptop: Laptop,
    readonly programs: Record<string, string>,
  ) {}

  /** One user for each role. */
  static async logIn(world: World): Promise<LaptopUsers> {
    const { admin, outside } = world
    const laptop = await Laptop.open(outside.host, outside.path('laptop'), outside.address)
    const [skein, kubectl] = [await laptop.giveToUser(world.executable), await laptop.giveToUser(Bun.which('kubectl')!)]
    const users = new LaptopUsers(world, laptop, { skein, kubectl })
    for (const role of roles) {
      // In all namespaces, the role edit amounts to root.
      const force = role === 'edit' ? ' --force' : ''
      await admin.require(`skein user add ${role} --role ${role}${force} --out ${outside.path(role)}`)
      const { exitCode, text } = await users.#run(role, `skein login ${await laptop.giveToUser(outside.path(role))}`)
      if (exitCode !== 0) throw new Error(`${role} cannot log in: ${text}`)
    }
    return users
  }

  async #run(role: Need, line: string): Promise<{ exitCode: number; text: string }> {
    const [program = '', ...words] = line.match(/'.*'|\S+/g)!.map((word) => word.replace(/^'(.*)'$/, '$1'))
    const variables = [`KUBECONFIG=/run/home/${role}.config`, 'KUBE_EDITOR=true']
    const command = this.laptop.asUser(...variables, this.programs[program]!, ...words)
    const { exitCode, stdout, stderr } = await this.laptop.run(command)
    return { exitCode, text: stdout + stderr }
  }

  /** Runs each command with the role that the remedy names for it, and otherwise as a viewer. Returns what went wrong. */
  async runAsPrinted(remedy: string): Promise<string[]> {
    const lines = commandLinesIn(remedy).filter(
      (line) => needOf(line) !== 'root' && !needsInput(line) && line !== afterRecovery,
    )
    const errors: string[] = []
    if (lines.length > 0) {
      const { text } = await this.#run('viewer', 'skein health --all')
      if (!text.includes(withNeeds(remedy))) errors.push(`a viewer is not shown "${withNeeds(remedy)}", but ${text}`)
    }
    for (const line of lines) {
      const role = needOf(line) ?? 'viewer'
      const { exitCode, text } = await this.#run(role, lastResort.test(line) ? `${line} --dry-run` : line)
      this.world.log(`${role}@laptop$ ${line}: exit status ${exitCode}`)
      if (refusal.test(text) || (exitCode !== 0 && !failsWithFault.test(line)))
        errors.push(`${role} cannot run "${line}": ${text}`)
    }
    return errors
  }

  /** Ends the tunnels. */
  async logOut(): Promise<void> {
    for (const role of roles) await this.#run(role, 'skein logout')
  }
}
