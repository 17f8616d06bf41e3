using System.Text.Json;
using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Schemas.Registry;
using StreamCoord.Schemas.Writing;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>Passes other silos' commands to a node's <see cref="SchemaWriter"/>.</summary>
[Alias("StreamCoord.ISchemaWriterGrain")]
internal interface ISchemaWriterGrain : IGrainWithStringKey
{
    /// <summary>Takes a command as JSON. Returns 0 and its outcome as JSON, or a <see cref="RegistryError"/> and its message.</summary>
    [Alias("Write")]
    Task<(int Error, string Text)> Write(string command);
}

[Reentrant, NodePlacement, GrainType("schema-writer")]
internal sealed class SchemaWriterGrain(SchemaWriter writer) : Grain, ISchemaWriterGrain
{
    public async Task<(int Error, string Text)> Write(string command)
    {
        try
        {
            Outcome outcome = await writer.WriteAsync(JsonSerializer.Deserialize(command, RegistryJson.Default.Command)!);
            return (0, JsonSerializer.Serialize(outcome, RegistryJson.Default.Outcome));
        }
        catch (RegistryException refusal)
        {
            return ((int)refusal.Error, refusal.Message);
        }
    }
}
