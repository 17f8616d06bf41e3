using StreamCoord.Coordination;

namespace StreamCoord.Cli.ZNodes;

/// <summary>A subtree of the source, and its place in the cluster.</summary>
internal sealed record SubtreeMove(string From, string To)
{
    /// <summary>Reads the values of --path and --to.</summary>
    public static SubtreeMove Parse(string? from, string? to) =>
        Array.Find([from, to], path => path is not null && ZNodePath.Check(path) is not null) is { } wrong
            ? throw CliException.Usage($"'{wrong}' is not a valid path. {ZNodePath.Check(wrong)}")
            : new SubtreeMove(from ?? ZNodePath.Root, to ?? from ?? ZNodePath.Root);

    public bool Covers(string path) => path == From || ZNodePath.IsBelow(path, From);

    public string TargetOf(string path) =>
        From == To ? path
        : path == From ? To
        : string.Concat(To.AsSpan().TrimEnd('/'), path.AsSpan(From == ZNodePath.Root ? 0 : From.Length));
}
