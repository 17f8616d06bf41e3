using System.Text.Json.Serialization;
using StreamCoord.Events;

namespace StreamCoord.Grains.Events;

/// <summary>The format of the records in the events topic.</summary>
[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RecordedEvent))]
internal sealed partial class EventJson : JsonSerializerContext;
