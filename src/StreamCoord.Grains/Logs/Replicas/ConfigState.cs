namespace StreamCoord.Grains.Replicas;

/// <summary>What a replica knows of its topic's configuration. It never returns to <see cref="Missing"/>.</summary>
internal enum ConfigState
{
    /// <summary>None has arrived since the startup, so defaults stand in for it.</summary>
    Missing,

    /// <summary>One has been applied, but the topic may have a newer one.</summary>
    Unconfirmed,

    /// <summary>The topic's current configuration has been applied.</summary>
    Current,
}
