export const projectLabel = 'skein.local/compose-project'
export const serviceLabel = 'skein.local/compose-service'
