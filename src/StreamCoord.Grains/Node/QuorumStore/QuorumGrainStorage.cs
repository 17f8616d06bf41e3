using Orleans.Storage;
using StreamCoord.Quorum;
using StreamCoord.Quorum.State;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>Grain storage in the quorum. As in SQL, a row is identified by the state's name and the grain's key. Stateless.</summary>
internal sealed class QuorumGrainStorage(QuorumMember quorum, IGrainStorageSerializer serializer) : IGrainStorage
{
    private const string Prefix = "grains/";

    public static IEnumerable<StoredGrain> All(StoreState state) =>
        state
            .Tables.Where(table => table.Key.StartsWith(Prefix, StringComparison.Ordinal))
            .SelectMany(table => table.Value.Select(row => new StoredGrain(table.Key[Prefix.Length..], row.Key, PayloadOf(row.Value))));

    /// <summary>Stores the state under a new ETag.</summary>
    public static Write Put(StoredGrain grain) =>
        new(Prefix + grain.StateName, grain.Key, $"{Guid.NewGuid():n};{Convert.ToBase64String(grain.Payload)}");

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        Row? row = (await quorum.ReadAsync()).Find(Prefix + stateName, grainId.Key.ToString());
        grainState.State = row is null ? Activator.CreateInstance<T>() : serializer.Deserialize<T>(new BinaryData(PayloadOf(row)));
        (grainState.ETag, grainState.RecordExists) = (ETagOf(row?.Value), row is not null);
    }

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ChangeAsync(Put(new StoredGrain(stateName, grainId.Key.ToString(), serializer.Serialize(grainState.State).ToArray())), grainState);

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        await ChangeAsync(new Write(Prefix + stateName, grainId.Key.ToString(), null), grainState);
        grainState.State = Activator.CreateInstance<T>();
    }

    private static string? ETagOf(string? value) => value?.Split(';')[0];

    private static byte[] PayloadOf(Row row) => Convert.FromBase64String(row.Value.Split(';')[1]);

    private async Task ChangeAsync<T>(Write write, IGrainState<T> grainState)
    {
        string? expected = grainState.ETag;
        await quorum.WriteAsync(state =>
            ETagOf(state.Find(write.Table, write.Key)?.Value) == expected
                ? [write]
                : throw new InconsistentStateException($"The state of grain '{write.Key}' changed after it was read. Read it again.")
        );
        (grainState.ETag, grainState.RecordExists) = (ETagOf(write.Value), write.Value is not null);
    }
}

/// <summary>One grain's serialized state.</summary>
internal sealed record StoredGrain(string StateName, string Key, byte[] Payload);
