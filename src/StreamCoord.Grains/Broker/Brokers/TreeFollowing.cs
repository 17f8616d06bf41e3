namespace StreamCoord.Grains.Brokers;

/// <summary>The services needed to track metadata in the tree.</summary>
/// <param name="Watch">Reports changes.</param>
/// <param name="Start">Signals when the base znodes exist.</param>
/// <param name="Tree">The tree.</param>
/// <param name="Problems">Lists the configurations that cannot be read.</param>
/// <param name="Time">The clock.</param>
internal sealed record TreeFollowing(
    MetadataWatch Watch,
    MetadataStart Start,
    ServiceTree Tree,
    ConfigProblems Problems,
    TimeProvider Time
);
