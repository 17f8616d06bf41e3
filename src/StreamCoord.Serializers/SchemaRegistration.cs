namespace StreamCoord.Serializers;

/// <summary>How a serde gets the id of the schema that it writes.</summary>
public enum SchemaRegistration
{
    /// <summary>Registers the schema, unless the subject has it.</summary>
    Register,

    /// <summary>Requires that the subject has the schema, like <c>auto.register.schemas=false</c>.</summary>
    LookUp,

    /// <summary>Gets no id. The serde can only read.</summary>
    None,
}
