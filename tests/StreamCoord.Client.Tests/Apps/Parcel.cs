using System.Text.Json.Serialization;

namespace StreamCoord.Client.Tests.Apps;

public sealed record Parcel(string Address, int Grams = 1);

/// <summary>Does what its test has registered.</summary>
public sealed class ParcelHandler(ParcelHandler.Work work) : IJobHandler<Parcel>, IRecordHandler<Parcel>
{
    public delegate Task Work(Parcel parcel, CancellationToken stop);

    public Task HandleAsync(Parcel value, QueueJob job, CancellationToken cancellationToken) => work(value, cancellationToken);

    public Task HandleAsync(Parcel value, ConsumedRecord record, CancellationToken cancellationToken) => work(value, cancellationToken);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseUpper)]
[JsonSerializable(typeof(Parcel))]
internal sealed partial class ParcelJson : JsonSerializerContext;
