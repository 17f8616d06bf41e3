using Avro;
using Avro.Specific;

namespace StreamCoord.Schemas.Tests.Clients;

/// <summary>A class as avrogen generates it.</summary>
public sealed class Counted : ISpecificRecord
{
    public const string Text =
        """{"type":"record","name":"StreamCoord.Schemas.Tests.Clients.Counted","fields":[{"name":"count","type":"int"}]}""";

    public Schema Schema { get; } = Schema.Parse(Text);

    public int Count { get; set; }

    public object Get(int fieldPos) => Count;

    public void Put(int fieldPos, object fieldValue) => Count = (int)fieldValue;
}
