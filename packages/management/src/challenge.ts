/** In the header `WWW-Authenticate` of a refusal, tells the page that asking the operator for a token would not help. */
export const NO_TOKEN_IS_SET = 'error_description="no token is set"';
