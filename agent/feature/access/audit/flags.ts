import { flag, flagGroup, wholeNumber } from '../../../framework/flags.ts'

/** The same flags as kube-apiserver's. */
export const auditFlags = flagGroup({
  auditLimits: flagGroup({
    maxBytes: flag('--audit-log-maxsize <megabytes>', {
      help: 'size at which the audit log file is rotated',
      default: '20',
      parse: wholeNumber(1, 1e6),
    }),
    maxBackups: flag('--audit-log-maxbackup <number>', {
      help: 'number of rotated audit log files to keep; 0 keeps all',
      default: '4',
      parse: wholeNumber(0),
    }),
    maxAgeDays: flag('--audit-log-maxage <days>', {
      help: 'how long rotated audit log files are kept; 0 sets no age limit',
      default: '0',
      parse: wholeNumber(0),
    }),
  }),
})
