import { eachOrCommas, flagGroup, listFlag, refuse } from '../../../framework/flags.ts'
import { parseApiAddress } from '../../../network/ownership/api-address.ts'

export const loadBalancerFlags = flagGroup({
  apiAddresses: listFlag('--api-address <address...>', {
    help: "virtual IP for the API: a free address in the servers' network, which fails over between them; also DNS names for it",
    default: [],
    parse: eachOrCommas(
      (text, flag) =>
        parseApiAddress(text.trim()) ??
        refuse(flag, text, "a free address of the servers' network such as 192.168.1.10, or a name"),
    ),
  }),
})
