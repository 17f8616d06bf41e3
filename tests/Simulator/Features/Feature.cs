namespace StreamCoord.Simulator.Features;

/// <summary>What a schedule's topic is used for, besides plain appends and reads.</summary>
internal enum FeatureKind
{
    None,
    Tier,
    Queue,
    Mirror,
}

/// <summary>A feature's production classes on each leader, what they call outside the silos, and the checks of their promises.</summary>
internal abstract class Feature
{
    /// <summary>What the feature does, and how often it has.</summary>
    public abstract IEnumerable<(string Name, int Count)> Activity { get; }

    public abstract void Start();

    /// <summary>Runs when the faults have ended and the clients no longer write.</summary>
    public abstract Task CheckAsync();
}
