/** The part of saxen that is used here: it brings no types of its own. */
declare module "saxen" {
  export class Parser {
    on(
      event: "openTag",
      visit: (
        name: string,
        attributes: () => Readonly<Record<string, string>>,
        decoded: (text: string) => string,
      ) => void,
    ): this;
    on(event: "closeTag", visit: (name: string) => void): this;
    on(event: "text", visit: (text: string, decoded: (text: string) => string) => void): this;
    on(event: "cdata", visit: (text: string) => void): this;
    /** @throws Error for what is not XML */
    write(xml: string): this;
    end(): Error | null;
  }
}
