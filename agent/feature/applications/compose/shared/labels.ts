export { composeProjectLabel as projectLabel } from '../../../../../api/schema/bind-mount.ts'
export const serviceLabel = 'skein.local/compose-service'
