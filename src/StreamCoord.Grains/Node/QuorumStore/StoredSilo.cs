using System.Text.Json.Serialization;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>A membership entry as the quorum stores it, under the silo's address.</summary>
internal sealed record StoredSilo(
    string Name,
    string Host,
    SiloStatus Status,
    int ProxyPort,
    DateTime Started,
    DateTime Alive,
    IReadOnlyList<StoredSilo.Suspicion> Suspicions
)
{
    public static StoredSilo Of(MembershipEntry entry) =>
        new(
            entry.SiloName,
            entry.HostName,
            entry.Status,
            entry.ProxyPort,
            entry.StartTime,
            entry.IAmAliveTime,
            [.. (entry.SuspectTimes ?? []).Select(vote => new Suspicion(vote.Item1.ToParsableString(), vote.Item2))]
        );

    public MembershipEntry ToEntry(string address) =>
        new()
        {
            SiloAddress = SiloAddress.FromParsableString(address),
            SiloName = Name,
            HostName = Host,
            Status = Status,
            ProxyPort = ProxyPort,
            StartTime = Started,
            IAmAliveTime = Alive,
            SuspectTimes = [.. Suspicions.Select(vote => Tuple.Create(SiloAddress.FromParsableString(vote.By), vote.At))],
        };

    internal sealed record Suspicion(string By, DateTime At);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(StoredSilo))]
internal sealed partial class SiloJson : JsonSerializerContext;
