using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamCoord.Client.Serialization;
using StreamCoord.Client.Topics;
using StreamCoord.Processing;

namespace StreamCoord.Client;

/// <summary>Adds typed topics and their formats to a host.</summary>
public static class TopicHosting
{
    /// <summary>
    /// Registers a <see cref="Topic{TKey, TValue}"/>, also as a keyed service under its name. That is the only way to get one of several
    /// topics with the same types.
    /// </summary>
    /// <param name="services">The host's services.</param>
    /// <param name="name">The topic.</param>
    /// <param name="partitioner">
    /// Maps keys to partitions, for all typed topics of this name in the host. The default is <see cref="KeyPartitioners.Murmur2"/>, as in
    /// Kafka's Java client. <see cref="KeyPartitioners.Crc32"/> keeps the partitions that Confluent.Kafka has chosen.
    /// </param>
    /// <exception cref="ArgumentException">The name is invalid, or was registered with another partitioner.</exception>
    public static IServiceCollection AddTopic<TKey, TValue>(
        this IServiceCollection services,
        string name,
        IKeyPartitioner? partitioner = null
    )
        where TKey : notnull
        where TValue : notnull
    {
        StreamCoordClient.RequireTopicName(name);
        services.RequireClientAtStart(nameof(AddTopic));
        if (partitioner is not null)
        {
            TopicPartitioner.Register(services, name, partitioner);
        }
        services.TryAddKeyedSingleton(name, (provider, _) =>
            provider
                .GetRequiredService<StreamCoordClient>()
                .Topic(name, SerdeChoice.For<TKey>(provider), SerdeChoice.For<TValue>(provider), TopicPartitioner.Find(provider, name))
        );
        services.TryAddSingleton(provider =>
            provider.GetKeyedServices<Topic<TKey, TValue>>(KeyedService.AnyKey).ToArray() is [var only]
                ? only
                : throw new InvalidOperationException(
                    $"Several topics have keys of {typeof(TKey).Name} and values of {typeof(TValue).Name}. "
                        + $"Select one with [FromKeyedServices(\"{name}\")]."
                )
        );
        return services;
    }

    /// <summary>Sets the format of a type in topics and handlers, such as one of the schema registry.</summary>
    public static IServiceCollection AddSerde<T>(this IServiceCollection services, ISerde<T> serde) => services.AddSingleton(serde);

    /// <summary>
    /// Serializes the types of a source-generated context with it. Unless it has a naming policy, names are in camel case as without it, so
    /// that keys keep their bytes.
    /// </summary>
    public static IServiceCollection AddSerdes(this IServiceCollection services, JsonSerializerContext context) =>
        services.AddSingleton(
            new JsonFormat(
                new(context.Options)
                {
                    PropertyNameCaseInsensitive = true,
                    PropertyNamingPolicy = context.Options.PropertyNamingPolicy ?? JsonNamingPolicy.CamelCase,
                }
            )
        );
}
