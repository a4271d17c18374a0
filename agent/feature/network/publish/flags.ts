import { flagGroup, listFlag } from '../../../framework/flags.ts'
import { parseAllowList } from './allow-list.ts'

export const publishFlags = flagGroup({
  publishAllowance: listFlag('--allow-publish <what...>', {
    help: 'host names and TCP ports that sites behind NAT may publish through this public node, such as *.example.com or 2222',
    isRemote: true,
    parse: (texts) => parseAllowList(texts.join()),
  }),
})
