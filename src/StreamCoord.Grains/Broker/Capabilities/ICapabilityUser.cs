namespace StreamCoord.Grains.Capabilities;

/// <summary>A part of the service that stores something for which a silo needs a capability. Thread-safe.</summary>
internal interface ICapabilityUser
{
    /// <summary>Lists what it uses in the whole cluster. Throws if it cannot tell, because a missing entry ends the use.</summary>
    Task<IEnumerable<Capability>> ListUsedAsync();
}
