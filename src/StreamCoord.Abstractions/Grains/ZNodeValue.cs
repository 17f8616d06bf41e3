using StreamCoord.ZNodes;

namespace StreamCoord.Grains;

/// <summary>A znode's data and metadata, read together.</summary>
/// <param name="Data">The data; null is not the same as empty.</param>
/// <param name="Stat">Its versions, times and owner.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ZNodeValue")]
public sealed record ZNodeValue([property: Id(0)] byte[]? Data, [property: Id(1)] ZNodeStat Stat)
{
    /// <summary>The data as UTF-8 text, or null.</summary>
    public string? Text => NullableText.Decode(Data);

    /// <summary>How often the data was set. Pass it to <see cref="IZNode.Set"/> to change only what you have read.</summary>
    public int Version => Stat.Version;
}
