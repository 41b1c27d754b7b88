declare module "*.css";
declare module "*.md" {
  const text: string;

  export = text;
}
declare module "*.cs" {
  const text: string;

  export = text;
}
declare module "*.java" {
  const text: string;

  export = text;
}
declare module "*.php" {
  const text: string;

  export = text;
}
