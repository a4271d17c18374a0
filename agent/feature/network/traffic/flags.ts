import { flag, flagGroup, wholeNumber } from '../../../framework/flags.ts'

export const trafficFlags = flagGroup({
  trafficBudgetBytes: flag('--traffic-budget <megabytes>', {
    help: 'daily traffic of this server outside its local network above which the node warns; nothing is throttled',
    isRemote: true,
    parse: wholeNumber(1, 1e6),
  }),
})
