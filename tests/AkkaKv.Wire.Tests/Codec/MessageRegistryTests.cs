using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Wire.Codec;
using Google.Protobuf.Reflection;

namespace AkkaKv.Wire.Tests.Codec;

public sealed class MessageRegistryTests
{
    private static readonly ActorRole[] RolesOfPartitions = [ActorRole.Replica, ActorRole.Hints, ActorRole.Reaper];

    [Fact]
    public void Every_message_of_the_envelope_has_one_registration()
    {
        IEnumerable<int> fields = V1.Envelope.Descriptor.Oneofs[0].Fields.Select(field => field.FieldNumber);

        MessageRegistry.All.Select(registration => (int)registration.Case).Order().ShouldBe(fields.Order());
        MessageRegistry.All.Select(registration => registration.Type).ShouldBeUnique();
    }

    [Fact]
    public void Every_registration_writes_and_reads_its_own_field()
    {
        foreach (Message message in OneOfEachType())
        {
            MessageRegistration registration = MessageRegistry.Of(message);
            var envelope = new V1.Envelope();

            registration.Write(envelope, message, MessageGenerator.Sender);

            envelope.BodyCase.ShouldBe(registration.Case, registration.Type.Name);
            FieldDescriptor field = V1.Envelope.Descriptor.FindFieldByNumber((int)registration.Case);
            (field.FieldType == Google.Protobuf.Reflection.FieldType.Bytes ? field.PropertyName : field.MessageType.Name).ShouldBe(registration.Type.Name);
            registration.Read(envelope, MessageGenerator.Sender).GetType().ShouldBe(registration.Type);
        }
    }

    [Fact]
    public void Every_message_between_nodes_is_taken_by_a_role()
    {
        foreach (MessageRegistration registration in MessageRegistry.All)
        {
            registration.TakenBy.ShouldNotBeEmpty(registration.Type.Name);
            registration.TakenBy.ShouldBeUnique(registration.Type.Name);
        }
    }

    [Fact]
    public void Every_request_between_nodes_names_a_registered_response()
    {
        foreach (Message message in OneOfEachType())
        {
            string name = message.GetType().Name;
            var replyTo = (Address?)message.GetType().GetProperty("ReplyTo")?.GetValue(message);

            ExpectedResponse? response = MessageRegistry.Of(message).ResponseTo(message);

            (response?.ReplyTo).ShouldBe(replyTo, $"{name}: name its response in its registration");
            if (response is { } expected)
                MessageRegistry.Find(expected.Type).ShouldNotBeNull($"{expected.Type.Name}, the response to {name}, needs a registration");
        }
    }

    [Fact]
    public void A_message_with_a_key_for_the_actor_of_a_partition_names_the_key()
    {
        foreach (Message message in OneOfEachType())
        {
            MessageRegistration registration = MessageRegistry.Of(message);
            StoreKey? key = message.GetType().GetProperty("Key")?.GetValue(message) switch
            {
                StoreKey own => own,
                DeadKey dead => dead.Key,
                _ => null,
            };
            bool isForPartition = Array.Exists(RolesOfPartitions, registration.IsTakenBy);

            registration.PartitionKeyOf(message).ShouldBe(isForPartition ? key : null, $"{registration.Type.Name}: name its key in its registration");
        }
    }

    private static IEnumerable<Message> OneOfEachType()
    {
        var generator = new MessageGenerator(1);
        return Enumerable.Range(0, MessageGenerator.KindCount).Select(generator.OfKind);
    }
}
