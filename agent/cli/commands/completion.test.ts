import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { describeIf } from '../../../test/lab/conditional.ts'
import { commandsBelow } from '../../framework/command/command-tree.ts'
import { runCommandLine } from '../command-line.ts'
import { declaredProgram } from '../program.ts'

async function skein(...argv: string[]) {
  const said = { out: '', err: '' }
  const write = (stream: 'out' | 'err') => (text: string) => {
    said[stream] += text
  }
  const terminal = { out: write('out'), err: write('err'), isOutTerminal: false, isErrTerminal: false, env: {} }
  return { status: await runCommandLine(argv, terminal), ...said }
}

/** Each prints `<WORD>` for what its shell offers after a line that is not finished. `$1` is our script. */
const askers = {
  bash: `
    source "$1"; shift
    COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _skein
    printf '<%s>\\n' "\${COMPREPLY[@]}"`,
  fish: `
    source $argv[1]
    complete --do-complete "$argv[2..]" | string replace --regex '\\t.*|$' '>' | string replace --regex '^' '<'`,
  // Completion works only in a line editor: one in a terminal of its own, whose compadd prints what it is given.
  zsh: `
    zmodload zsh/zpty
    zpty asked "PS1= TERM=dumb $ZSH_NAME -f -i"
    zpty -w asked 'autoload compinit; compinit -C -d '$1'.dump; source '$1'
      compadd() {
        [[ " $* " == *" -"[OAD]" "* ]] && { builtin compadd "$@"; return }
        local -a hits; builtin compadd -A hits "$@"; print -l -- "<"\${^hits}">"
      }
      finish() { print "(done)"; exit }; zle -C ask complete-word _main_complete; zle -N finish
      bindkey "^I" ask; bindkey "^X" finish; print "(ready)"'
    while zpty -r asked line && [[ $line != "(ready)"* ]]; do :; done
    shift
    zpty -w -n asked "$*"$'\\t'$'\\x18'
    while zpty -r asked line && [[ $line != *"(done)"* ]]; do print -rn -- $line; done`,
}

const scratch = mkdtempSync(join(tmpdir(), 'skein-completion-'))
afterAll(() => rmSync(scratch, { recursive: true }))

for (const shell of Object.keys(askers) as (keyof typeof askers)[]) {
  describeIf(Bun.which(shell) !== null, `needs ${shell}`)(shell, () => describeShell(shell))
}

function describeShell(shell: keyof typeof askers): void {
  const program = Bun.which(shell)
  const script = join(scratch, `skein.${shell}`)

  beforeAll(async () => {
    const { status, out, err } = await skein('completion', shell)
    expect({ status, err }).toEqual({ status: 0, err: '' })
    writeFileSync(script, out)
  })

  test.each([
    ['nod', ['node']],
    [
      'node ',
      [
        'admit',
        'check',
        'list',
        'logs',
        'rejoin',
        'remove',
        'reset-log',
        'restart',
        'set',
        'settings',
        'unset',
        'voters',
      ],
    ],
    ['completion ', ['bash', 'fish', 'zsh']],
    ['--output js', ['json']],
    ['status --output ', ['json', 'text']],
    ['--output json token r', ['remove', 'revoke']],
    ['token --data-dir list l', ['list']],
    ['token create --t', ['--ttl']],
    ['token list --t', []],
    ['token list --d', ['--data-dir']],
    ['token list --output js', ['json']],
    ['token list r', []],
    ['help token l', ['list']],
    ['hel', ['helm', 'help']],
    ['dash', ['dashboard']],
    ['dashboard --li', ['--listen']],
    ['backup sc', ['schedule']],
    ['backup schedule --ev', ['--every']],
    // Not the flags of `skein restore`.
    ['backup restore --to', []],
    ['monitoring dashboard clu', ['cluster']],
    ['start --join x --rec', ['--recovery-key-file']],
    ['help unin', ['uninstall']],
    // As bash takes it apart; the others get it whole.
    ...(shell === 'bash' ? ([['status --output = js', ['json']]] as [string, string[]][]) : []),
    ['backup restore /etc/hostn', ['hostname']],
  ])('skein %s', (line, offered) => {
    const flags = {
      bash: ['--norc', '-c', askers.bash, shell],
      fish: ['--no-config', '-c', askers.fish],
      zsh: ['-f', '-c', askers.zsh, shell],
    }
    const asked = shell === 'bash' ? ['skein', ...line.split(' ')] : [`skein ${line}`]
    const { stdout, stderr } = Bun.spawnSync([program!, ...flags[shell], script, ...asked], { stdin: 'ignore' })
    const words = [...stdout.toString().matchAll(/<([^<>]+)>/g)].map(([, word]) => basename(word!))
    // fish 4 also offers flags that merely contain the typed letters.
    const prefix = (shell === 'fish' && /--\S*$/.exec(line)?.[0]) || ''
    const matching = words.filter((word) => word.startsWith(prefix))
    expect({ words: matching.sort(), err: stderr.toString() }).toEqual({ words: offered, err: '' })
  })
}

test('a flag takes a value in every command or in none, as the script for fish assumes', async () => {
  const flags = commandsBelow(await declaredProgram()).flatMap(({ options }) => options)
  const valued = new Set(flags.filter(({ required }) => required).map(({ long }) => long))
  expect(flags.filter(({ long, required }) => !required && valued.has(long)).map(({ long }) => long)).toEqual([])
})

test('another shell is refused in one sentence', async () => {
  expect(await skein('completion', 'tcsh')).toEqual({
    status: 2,
    out: '',
    err: "skein: the shell must be bash, zsh or fish, not 'tcsh'\n",
  })
})
