using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>Adds the schema registry's store to a silo.</summary>
internal static class SchemaHosting
{
    public static ISiloBuilder AddSchemas(this ISiloBuilder silo, SchemaOptions options)
    {
        silo.Services.AddSingleton(options);
        silo.Services.AddSingleton<SchemaParser>();
        silo.Services.AddSingleton<SchemaLedger>();
        silo.Services.AddSingleton<SchemaTopic>();
        silo.Services.AddSingleton<SchemaWriter>();
        silo.Services.AddSingleton<ISchemaRegistry, SchemaRegistry>();
        silo.Services.AddParticipant<SchemaFollower>();
        return silo;
    }
}
