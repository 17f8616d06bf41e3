using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;

namespace StreamCoord.Schemas;

/// <summary>A silo's copy of the registry. Thread-safe; failures are <see cref="RegistryException"/>s.</summary>
internal interface ISchemaRegistry
{
    SchemaParser Parser { get; }

    /// <summary>The copy in memory. It may lag or still be empty, so call <see cref="SyncAsync"/> before reporting a miss.</summary>
    RegistryState Current { get; }

    /// <summary>Returns a state with every change that completed before the call, on any silo.</summary>
    Task<RegistryState> SyncAsync();

    /// <summary>Like <see cref="SyncAsync"/>, but returns a loaded copy as it is if the topic's leader does not answer promptly.</summary>
    Task<(RegistryState State, bool IsCurrent)> TrySyncAsync();

    /// <summary>Runs a command on the cluster's writer. The change is durable when this returns.</summary>
    Task<Outcome> WriteAsync(Command command);
}
