using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>The client properties that affect a fetch. Immutable.</summary>
/// <param name="Access">The client's permissions.</param>
/// <param name="BytesMax">The maximum bytes that its quota allows in one fetch.</param>
/// <param name="ReadsFollowers">Whether it is a consumer that supports fetching from followers (KIP-392).</param>
/// <param name="Rack">The client's rack; empty if not set.</param>
internal sealed record FetchClient(IAccess Access, long BytesMax, bool ReadsFollowers, string Rack)
{
    private const short FirstVersionWithRacks = 11;
    private const int Consumer = -1;

    /// <summary>Derives the properties from a fetch request.</summary>
    public static FetchClient Of(FetchRequest request, short version, IAccess access, long bytesMax)
    {
        bool readsFollowers =
            version >= FirstVersionWithRacks && request.ReplicaId == Consumer && (request.ReplicaState?.ReplicaId ?? Consumer) == Consumer;
        return new FetchClient(access, bytesMax, readsFollowers, readsFollowers ? request.RackId : "");
    }

    /// <summary>Whether the connection can send <see cref="Partitions.FileRecords"/>.</summary>
    public bool SendsFiles { get; init; }

    /// <summary>The listener that it is connected to.</summary>
    public string Listener { get; init; } = "";
}
