import { choice } from '../../framework/command/choice.ts'
import type { CommandModule } from '../../framework/command.ts'
import { bashCompletion } from '../shells/bash.ts'
import { fishCompletion } from '../shells/fish.ts'
import { zshCompletion } from '../shells/zsh.ts'

const shells = { bash: bashCompletion, zsh: zshCompletion, fish: fishCompletion }

export const command: CommandModule = {
  description: 'The Debian package installs all three scripts.',
  examples: {
    'source <(skein completion bash)': 'Enable completion in the current bash session.',
    'skein completion fish > ~/.config/fish/completions/skein.fish': 'Install the completion for fish.',
  },
  declare(command) {
    command.addArgument(choice('shell', ['bash', 'zsh', 'fish']))
  },
  async run(_flags, [shell], context) {
    context.print(shells[shell as keyof typeof shells](await context.program()).trimEnd())
    return 0
  },
}
