export type { AuditFiles } from './audit-files.ts'
