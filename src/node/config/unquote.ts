const QUOTED = /^(?:"([^"]*)"|'([^']*)'|“([^“”]*)”|‘([^‘’]*)’)$/;

/** Removes the quotes, spaces and Windows line endings that a shell would remove, but Docker and systemd pass on. */
export function plainText(written: string): string {
  const text = written.trim();
  const [, ...inner] = QUOTED.exec(text) ?? [];
  const within = inner.find((part) => part !== undefined);
  return within === undefined ? text : plainText(within);
}

/** Splits at commas. Each part may have its own quotes. */
export function plainList(written: string): readonly string[] {
  return written === "" ? [] : written.split(",").map(plainText);
}

/** Kubernetes sets X_PORT to such an address for every service named x. */
export const SERVICE_ADDRESS = /^(tcp|udp|sctp):\/\//;

/** The environment with the named variables cleaned up. One that Kubernetes set for a service counts as empty. */
export function plainEnvironment(env: NodeJS.ProcessEnv, names: readonly string[]): NodeJS.ProcessEnv {
  const given = names.flatMap((name) => {
    const written = env[name];
    if (written === undefined) return [];
    return [[name, name.endsWith("PORT") && SERVICE_ADDRESS.test(written) ? "" : plainText(written)] as const];
  });
  return { ...env, ...Object.fromEntries(given) };
}
