namespace StreamCoord.Grains.Jobs;

/// <summary>How a capability gets charts. Its gauges are sampled every 10 seconds, and stored when they change.</summary>
internal interface IGaugeSource
{
    /// <summary>Returns the values for the whole cluster. Any silo may ask. If it fails, the gauges are unknown.</summary>
    Task<IReadOnlyList<Gauge>> MeasureAsync();
}

/// <summary>A named figure, whose level is null while it is unknown.</summary>
internal sealed record Gauge(string Name, long? Level)
{
    /// <summary>The topics whose rates are stored with it.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];
}
