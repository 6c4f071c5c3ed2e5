//! rdkafka against $BOOTSTRAP: the checks that the command line names, or all (../README.md).
use std::collections::HashSet;
use std::io::stdin;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use futures::executor::block_on;
use rdkafka::admin::{
    AdminClient, AdminOptions, AlterConfig, NewPartitions, NewTopic, ResourceSpecifier, TopicReplication,
};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::message::{Header, Headers, Message, OwnedHeaders, OwnedMessage};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};

const PATIENCE: Duration = Duration::from_secs(60);
const SOON: Duration = Duration::from_millis(100);

fn settings(more: &[(&str, &str)]) -> ClientConfig {
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", std::env::var("BOOTSTRAP").expect("BOOTSTRAP is set"));
    for (name, value) in more {
        config.set(*name, *value);
    }
    config
}

fn admin() -> AdminClient<DefaultClientContext> {
    settings(&[]).create().unwrap()
}

fn producer(codec: &str) -> FutureProducer {
    settings(&[("compression.type", codec), ("enable.idempotence", "true"), ("linger.ms", "20")]).create().unwrap()
}

fn create(topic: &str, partitions: i32, configs: &[(&str, &str)]) {
    let mut wanted = NewTopic::new(topic, partitions, TopicReplication::Fixed(-1));
    for (name, value) in configs {
        wanted = wanted.set(name, value);
    }
    block_on(admin().create_topics(&[wanted], &AdminOptions::new())).unwrap()[0].as_ref().unwrap();
}

fn eventually(what: &str, mut is_true: impl FnMut() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !is_true() {
        assert!(Instant::now() < deadline, "waited a minute in vain: {what}");
        std::thread::sleep(SOON);
    }
}

fn read_one(consumer: &BaseConsumer) -> Option<OwnedMessage> {
    match consumer.poll(SOON)? {
        // librdkafka reports each failed connection, such as to a killed node among the bootstrap servers, and carries on.
        Err(KafkaError::MessageConsumption(RDKafkaErrorCode::BrokerTransportFailure)) => None,
        read => Some(read.unwrap().detach()),
    }
}

/// Partition 0 from its first record, or from a time, to its end.
fn read_all(topic: &str, from_time: Option<i64>) -> Vec<OwnedMessage> {
    let consumer: BaseConsumer = settings(&[("group.id", "unused"), ("enable.auto.commit", "false")]).create().unwrap();
    let (_, end) = consumer.fetch_watermarks(topic, 0, PATIENCE).unwrap();
    let mut places = TopicPartitionList::new();
    let start = from_time.map_or(Offset::Beginning, Offset::Offset);
    places.add_partition_offset(topic, 0, start).unwrap();
    if from_time.is_some() {
        places = consumer.offsets_for_times(places, PATIENCE).unwrap();
    }
    consumer.assign(&places).unwrap();
    let mut found: Vec<OwnedMessage> = Vec::new();
    while found.last().is_none_or(|last| last.offset() < end - 1) {
        found.extend(read_one(&consumer));
    }
    found
}

fn text(bytes: Option<&[u8]>) -> String {
    bytes.map_or("null".to_string(), |bytes| String::from_utf8_lossy(bytes).to_string())
}

fn codecs() {
    create("rdkafka-codecs", 1, &[]);
    let mut wanted = Vec::new();
    for codec in ["none", "gzip", "snappy", "lz4", "zstd"] {
        let producer = producer(codec);
        for number in 0..100 {
            let value = (number > 0).then(|| format!("{codec} {number} {}", "x".repeat(100)));
            let number = number.to_string();
            let headers =
                OwnedHeaders::new()
                    .insert(Header { key: "number", value: Some(&number) })
                    .insert(Header::<&str> { key: "empty", value: None });
            let mut record = FutureRecord::to("rdkafka-codecs").key(codec).headers(headers);
            record.payload = value.as_ref();
            producer.send_result(record).expect("the queue has room");
            wanted.push((codec.to_string(), value.unwrap_or("null".to_string()), number, "null".to_string()));
        }
        producer.flush(PATIENCE).unwrap();
    }
    let found: Vec<_> = read_all("rdkafka-codecs", None)
        .iter()
        .map(|read| {
            let headers = read.headers().unwrap();
            (text(read.key()), text(read.payload()), text(headers.get(0).value), text(headers.get(1).value))
        })
        .collect();
    assert_eq!(found, wanted);
}

fn read_by_time() {
    create("rdkafka-time", 1, &[]);
    let start = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64 - 10_000;
    let producer = producer("none");
    for number in 0..10 {
        let value = number.to_string();
        let record = FutureRecord::<(), _>::to("rdkafka-time").payload(&value).timestamp(start + number * 1000);
        producer.send_result(record).expect("the queue has room");
    }
    producer.flush(PATIENCE).unwrap();
    let found: Vec<_> = read_all("rdkafka-time", Some(start + 6500)).iter().map(|read| text(read.payload())).collect();
    assert_eq!(found, ["7", "8", "9"]);
}

fn produce_and_read(members: &[&BaseConsumer], prefix: &str) {
    let producer = producer("none");
    let mut wanted: Vec<_> = (0..100).map(|number| format!("{prefix} {number}")).collect();
    for (number, value) in wanted.iter().enumerate() {
        let record = FutureRecord::<(), _>::to("rdkafka-group").payload(value).partition(number as i32 % 4);
        producer.send_result(record).expect("the queue has room");
    }
    producer.flush(PATIENCE).unwrap();
    let mut found = Vec::new();
    eventually("all records are read", || {
        for member in members {
            while let Some(read) = read_one(member) {
                found.push(text(read.payload()));
            }
        }
        found.len() >= wanted.len()
    });
    found.sort();
    wanted.sort();
    assert_eq!(found, wanted);
}

fn group() {
    create("rdkafka-group", 4, &[]);
    let member = || -> BaseConsumer {
        let member: BaseConsumer =
            settings(&[("group.id", "rdkafka"), ("auto.offset.reset", "earliest")]).create().unwrap();
        member.subscribe(&["rdkafka-group"]).unwrap();
        member
    };
    let shared = |members: &[&BaseConsumer], each: usize| {
        eventually("the members share the partitions", || {
            members.iter().for_each(|member| assert!(read_one(member).is_none()));
            members.iter().all(|member| member.assignment().unwrap().count() == each)
        });
    };
    let first = member();
    shared(&[&first], 4);
    produce_and_read(&[&first], "alone");
    let second = member();
    shared(&[&first, &second], 2);
    produce_and_read(&[&first, &second], "together");
    drop(second);
    shared(&[&first], 4);
    produce_and_read(&[&first], "alone again");
    first.commit_consumer_state(CommitMode::Sync).unwrap();
    let committed = first.committed(PATIENCE).unwrap();
    assert!(committed.elements().iter().all(|place| place.offset() == Offset::Offset(75)), "{committed:?}");
}

fn administer() {
    let (topic, options, admin) = ("rdkafka-admin", AdminOptions::new(), admin());
    create(topic, 1, &[("retention.ms", "3600000")]);
    block_on(admin.create_partitions(&[NewPartitions::new(topic, 3)], &options)).unwrap()[0].as_ref().unwrap();
    let consumer: BaseConsumer = settings(&[("group.id", topic)]).create().unwrap();
    eventually("the topic has three partitions", || {
        consumer.fetch_metadata(Some(topic), PATIENCE).unwrap().topics()[0].partitions().len() == 3
    });
    let resource = ResourceSpecifier::Topic(topic);
    let longer = AlterConfig::new(resource).set("retention.ms", "7200000");
    block_on(admin.alter_configs(&[longer], &options)).unwrap()[0].as_ref().unwrap();
    eventually("retention.ms is changed", || {
        let configs = block_on(admin.describe_configs(&[resource], &options)).unwrap().remove(0).unwrap();
        configs.get("retention.ms").unwrap().value.as_deref() == Some("7200000")
    });

    let producer = producer("none");
    for _ in 0..10 {
        producer
            .send_result(FutureRecord::<(), _>::to(topic).payload("value").partition(0))
            .expect("the queue has room");
    }
    producer.flush(PATIENCE).unwrap();
    let mut places = TopicPartitionList::new();
    places.add_partition_offset(topic, 0, Offset::Offset(4)).unwrap();
    block_on(admin.delete_records(&places, &options)).unwrap();
    assert_eq!(consumer.fetch_watermarks(topic, 0, PATIENCE).unwrap(), (4, 10));

    consumer.commit(&places, CommitMode::Sync).unwrap();
    drop(consumer);
    assert_eq!(admin.inner().fetch_group_list(Some(topic), PATIENCE).unwrap().groups().len(), 1);
    block_on(admin.delete_groups(&[topic], &options)).unwrap()[0].as_ref().unwrap();
    block_on(admin.delete_topics(&[topic], &options)).unwrap()[0].as_ref().unwrap();
}

/// The committed values of partition 0 from an offset on, up to the value `last`.
fn read_until(topic: &str, start: i64, last: &str) -> Vec<String> {
    let consumer: BaseConsumer = settings(&[("group.id", "unused"), ("enable.auto.commit", "false")]).create().unwrap();
    let mut places = TopicPartitionList::new();
    places.add_partition_offset(topic, 0, Offset::Offset(start)).unwrap();
    consumer.assign(&places).unwrap();
    let mut found = Vec::new();
    eventually("the last record is read", || {
        found.extend(std::iter::from_fn(|| read_one(&consumer)).map(|read| text(read.payload())));
        found.last().is_some_and(|value| value == last)
    });
    found
}

fn transactions() {
    let name = "rdkafka-transactions";
    create(name, 1, &[]);
    let producer: FutureProducer = settings(&[("transactional.id", name)]).create().unwrap();
    producer.init_transactions(PATIENCE).unwrap();
    for value in ["first", "aborted", "second"] {
        producer.begin_transaction().unwrap();
        producer.send_result(FutureRecord::<(), _>::to(name).payload(value)).expect("the queue has room");
        producer.flush(PATIENCE).unwrap();
        match value {
            "aborted" => producer.abort_transaction(PATIENCE).unwrap(),
            _ => producer.commit_transaction(PATIENCE).unwrap(),
        }
    }
    assert_eq!(read_until(name, 0, "second"), ["first", "second"]);
}

fn compacted() {
    let kept = std::env::var("COMPACTED").expect("COMPACTED is set");
    let mut wanted: Vec<_> = kept.split(' ').collect();
    let last = *wanted.last().unwrap();
    for start in 0..=last.parse::<i64>().unwrap() {
        assert_eq!(read_until("compacted", start, last), wanted, "from {start}");
        wanted.retain(|value| *value != start.to_string());
    }
}

fn outage() {
    create("rdkafka-outage", 1, &[]);
    let producer = producer("none");
    let mut sent = Vec::new();
    let mut produce = |numbers: std::ops::Range<i32>| {
        for number in numbers {
            let value = number.to_string();
            let record = FutureRecord::<(), _>::to("rdkafka-outage").payload(&value);
            let outcome = producer.send_result(record).expect("the queue has room");
            sent.push((value, outcome));
            std::thread::sleep(Duration::from_millis(10));
        }
    };
    produce(0..100);
    println!("kill-leader rdkafka-outage");
    produce(100..400);
    let mut answer = String::new();
    stdin().read_line(&mut answer).unwrap();
    assert_eq!(answer, "killed\n");
    produce(400..500);
    let mut acknowledged = Vec::new();
    for (value, outcome) in sent {
        if block_on(outcome).unwrap().is_ok() {
            acknowledged.push(value);
        }
    }
    assert_eq!(acknowledged.len(), 500);
    // Records without an acknowledgement may be there or not.
    let known: HashSet<_> = acknowledged.iter().cloned().collect();
    let mut found: Vec<_> = read_all("rdkafka-outage", None).iter().map(|read| text(read.payload())).collect();
    found.retain(|value| known.contains(value));
    assert_eq!(found, acknowledged);
}

fn main() {
    let checks: [(&str, fn()); 7] = [
        ("codecs", codecs),
        ("time", read_by_time),
        ("group", group),
        ("admin", administer),
        ("transactions", transactions),
        ("compacted", compacted),
        ("outage", outage),
    ];
    let names: HashSet<_> = std::env::args().skip(1).collect();
    for (name, check) in checks {
        if names.is_empty() || names.contains(name) {
            check();
            println!("ok {name}");
        }
    }
}
