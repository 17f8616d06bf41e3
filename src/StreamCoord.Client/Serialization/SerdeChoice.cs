using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Processing;
using StreamCoord.Processing.Serialization;

namespace StreamCoord.Client.Serialization;

/// <summary>Selects the serde for a type. Stateless.</summary>
internal static class SerdeChoice
{
    /// <summary>
    /// Returns the registered serde, Kafka's for a simple type, that of a registered JSON context, or else the default JSON.
    /// </summary>
    public static ISerde<T> For<T>(IServiceProvider? services) =>
        services?.GetService<ISerde<T>>()
        ?? (ISerde<T>?)Serdes.Default(typeof(T))
        ?? Serdes.Json<T>(
            services?.GetServices<JsonFormat>().LastOrDefault(format => format.Options.TryGetTypeInfo(typeof(T), out _))?.Options
        );

    /// <summary>Selects a handler's serde. If its type can never be read, every record would be taken for unreadable.</summary>
    /// <exception cref="InvalidOperationException">JSON cannot create the type.</exception>
    public static ISerde<T> ForHandler<T>(IServiceProvider services) =>
        For<T>(services) is var serde && (serde as ObjectSerde<T>)?.FindReadObstacle() is { } obstacle
            ? throw new InvalidOperationException($"No {typeof(T).Name} can be read from JSON. Change it, or call AddSerde. {obstacle}")
            : serde;
}

/// <summary>The options of a source-generated context that the application has registered.</summary>
internal sealed record JsonFormat(JsonSerializerOptions Options);
