using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Schemas;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Grains.SchemaStore;

/// <summary>Stores the schema registry's subjects in a topic.</summary>
internal sealed class SchemaStoreFeature : IFeature
{
    public object ReadOptions(IOptionReader reader)
    {
        string level = reader.Word("Schemas:Compatibility", new SchemaOptions().Compatibility, SubjectConfig.Levels);
        SchemaOptions options = reader.Bind(new SchemaOptions { Compatibility = level });
        return TopicName.Check(options.Topic) is null && !TopicName.IsInternal(options.Topic)
            ? options
            : throw reader.Refuse("Schemas:Topic", options.Topic, "expected a valid name of a topic that is not internal");
    }

    public void AddServices(IServiceCollection services, BrokerSetup setup)
    {
        services.AddSingleton(setup.OptionsOf<SchemaOptions>());
        services.AddSingleton<SchemaParser>();
        services.AddSingleton<SchemaLedger>();
        services.AddSingleton<SchemaTopic>();
        services.AddSingleton<SchemaWriter>();
        services.AddSingleton<ISchemaRegistry, SchemaRegistry>();
        services.AddParticipant<SchemaFollower>();
    }
}
