import { describe, expect, test } from 'bun:test'
import type { CommandEntry, CommandGroup, Subcommand } from '../framework/command.ts'
import { runCommandLine } from './command-line.ts'

/** Prints its name and what it was given. */
function echo(name: string, more: Partial<Subcommand> = {}): Subcommand {
  return {
    name,
    summary: `${name} fruit`,
    examples: { [`skein fruit ${name}`]: `Shows how to ${name}.` },
    run: (flags, args, context) => void context.print(JSON.stringify([name, flags, args, context.output])),
    ...more,
  }
}

const fruit: CommandGroup = {
  declare: (command) => void command.option('--basket <name>', 'shared by all subcommands'),
  subcommands: [
    echo('add', {
      aliases: ['create'],
      description: 'Only ripe fruit is added.',
      declare(command) {
        command
          .argument('<name>', 'of the fruit')
          .option('-c, --color <color>', 'its color', 'red')
          .option('--tag <tags...>', 'its tags')
          .option('--ripe', 'it is ripe')
      },
    }),
    echo('list'),
    echo('remove', { declare: (command) => void command.argument('<names...>').option('--ripe', 'only ripe fruit') }),
  ],
}

const table: CommandEntry[] = [
  { name: 'fruit', aliases: ['produce'], summary: 'manage fruit', load: async () => ({ command: fruit }) },
  { name: 'stock', summary: 'has a default', load: async () => ({ command: { ...fruit, defaultSubcommand: 'list' } }) },
  { name: 'list', summary: 'is never asked for', load: () => Promise.reject(new Error('loaded without need')) },
]

async function skein(line: string) {
  const said = { out: '', err: '' }
  const write = (stream: 'out' | 'err') => (text: string) => {
    said[stream] += text
  }
  const terminal = { out: write('out'), err: write('err'), isOutTerminal: false, isErrTerminal: false, env: {} }
  return { status: await runCommandLine(line.split(' '), terminal, table), ...said }
}

const printed = (...call: unknown[]) => `${JSON.stringify(call)}\n`

test.each([
  ['fruit add fig', 'add', { color: 'red' }, ['fig'], 'text'],
  ['produce create fig', 'add', { color: 'red' }, ['fig'], 'text'],
  ['fruit add list', 'add', { color: 'red' }, ['list'], 'text'],
  ['fruit --basket add list', 'list', { basket: 'add' }, [], 'text'],
  ['fruit --basket=b -cgreen --ripe add fig', 'add', { color: 'green', basket: 'b', ripe: true }, ['fig'], 'text'],
  ['fruit --tag a list --ripe add fig', 'add', { color: 'red', tag: ['a', 'list'], ripe: true }, ['fig'], 'text'],
  ['fruit -- remove --ripe', 'remove', {}, ['--ripe'], 'text'],
  ['-o json fruit list', 'list', {}, [], 'json'],
  ['fruit --basket b -o json list', 'list', { basket: 'b' }, [], 'json'],
  ['stock', 'list', {}, [], 'text'],
  ['stock --basket remove', 'list', { basket: 'remove' }, [], 'text'],
  ['stock remove fig', 'remove', {}, ['fig'], 'text'],
])('skein %s runs %s', async (line, ...call) => {
  expect(await skein(line)).toEqual({ status: 0, out: printed(...call), err: '' })
})

test.each([
  ['fruit', 'name a subcommand: add, list or remove; see skein help fruit'],
  ['fruit lsit', "the subcommand must be add, list or remove, not 'lsit'; see skein help fruit"],
  ['stock lsit', "the subcommand must be add, list or remove, not 'lsit'; see skein help stock"],
  ['fruit --baskt b list', "unknown option '--baskt'; see skein help fruit"],
  ['fruit list --baskt b', "unknown option '--baskt' (Did you mean --basket?); see skein help fruit list"],
  ['fruit add', "missing required argument 'name'; see skein help fruit add"],
  ['fruit add fig plum', 'skein fruit add takes one argument; see skein help fruit add'],
  ['fruit list fig', 'skein fruit list takes no arguments; see skein help fruit list'],
  ['fruit -c green list', '--color applies only to skein fruit add'],
  ['fruit list --ripe', '--ripe applies only to skein fruit add or skein fruit remove'],
  ['--config x fruit list', 'skein fruit list reads no configuration file: leave out --config'],
  ['prod', "unknown command 'prod' (Did you mean produce?); see skein help"],
  ['-o json', 'name a command; see skein help'],
])('skein %s is a usage error', async (line, message) => {
  expect(await skein(line)).toEqual({ status: 2, out: '', err: `skein: ${message}\n` })
})

describe('help', () => {
  test.each(['fruit add --help', 'help fruit add', 'help produce create', '-o json fruit -h add'])(
    'skein %s shows the arguments, flags and examples of the subcommand',
    async (line) => {
      const { status, out, err } = await skein(line)
      expect({ status, err }).toEqual({ status: 0, err: '' })
      expect(out).toStartWith('Usage: skein fruit add [options] <name>\n\nAdd fruit.\n\nOnly ripe fruit is added.\n')
      for (const text of ['--color <color>', '--basket <name>', '--output <format>']) expect(out).toContain(text)
      expect(out).toEndWith('Examples:\n  # Shows how to add.\n  skein fruit add\n')
    },
  )

  test('of a subcommand hides the flags of the others', async () => {
    expect((await skein('fruit list --help')).out).not.toContain('--color')
  })

  test.each(['stock --help', 'help stock', 'stock lsit --help'])('skein %s lists the subcommands', async (line) => {
    const { status, out } = await skein(line)
    expect(status).toBe(0)
    expect(out).toMatch(/add \[options\] .* add fruit\n +list .* list fruit \(default\)\n +remove /)
    expect(out).toContain('  skein fruit remove\n')
  })

  test('of a group shows the flags of its default subcommand only', async () => {
    expect((await skein('help stock')).out).toContain('--basket <name>')
    expect((await skein('help stock')).out).not.toContain('--color')
    expect((await skein('help fruit')).out).not.toContain('--basket')
  })

  test('lists commands without their aliases, and loads no command', async () => {
    expect(await skein('help')).toEqual({ status: 0, out: expect.stringMatching(/\n +fruit +manage fruit/), err: '' })
  })
})
