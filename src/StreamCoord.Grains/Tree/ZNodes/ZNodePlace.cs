namespace StreamCoord.Grains.ZNodes;

/// <summary>The location of the tree's files other than the log.</summary>
/// <param name="Directory">A subdirectory of the data directory.</param>
internal sealed record ZNodePlace(string Directory)
{
    /// <summary>Returns the location within a data directory.</summary>
    public static ZNodePlace In(string dataDirectory) => new(Path.Combine(dataDirectory, "znodes"));
}
